"""Judges the due times of jobs::cron. usage: cron.py CRON_NEXT [SCHEDULES [SEED]]

croniter judges random schedules in UTC. Around the clock changes of three zones, the judge is a
walk over every minute, with Python's zoneinfo.
"""

import random
import subprocess
import sys
from datetime import datetime, timedelta, timezone
from itertools import pairwise
from zoneinfo import ZoneInfo

from croniter import CroniterBadDateError, croniter

TIMES = 5
ZONES = ["Europe/Oslo", "America/New_York", "Australia/Lord_Howe"]
MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"]
WEEKDAYS = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"]


def item(low, high, names):
    def spell(n):
        return names[n - low] if n - low < len(names) and random.random() < 0.3 else str(n)

    first = random.randint(low, high - 1)
    last = random.randint(first + 1, high)
    step = random.randint(2, max(2, (high - low) // 2))
    span = f"{spell(first)}-{spell(last)}"
    return random.choice([spell(first), spell(last), span, f"{span}/{step}", f"*/{step}"])


def field(low, high, names=(), star=0.35):
    if random.random() < star:
        return "*"
    return ",".join(item(low, high, names) for _ in range(random.choice([1, 1, 2, 3])))


def schedule():
    while True:
        fields = [
            field(0, 59),
            field(0, 23),
            field(1, 31, star=0.5),
            field(1, 12, MONTHS),
            field(0, 6, WEEKDAYS, star=0.5),
        ]
        days, weekdays = (croniter.expand(" ".join(fields))[0][i] for i in (2, 4))
        # croniter reads a day field that lists every value as a star, if the other one has a step.
        if (days == ["*"]) == (fields[2] == "*") and (weekdays == ["*"]) == (fields[4] == "*"):
            return " ".join(fields)


def ours(cases):
    text = "".join(f"{zone}|{line}|{start}|{n}\n" for zone, line, start, n in cases)
    out = subprocess.run(sys.argv[1], input=text, text=True, capture_output=True, check=True)
    lines = out.stdout.splitlines()
    assert len(lines) == len(cases)
    return [None if "error" in line else [int(n) for n in line.split()] for line in lines]


def utc(seconds):
    return datetime.fromtimestamp(seconds, timezone.utc)


def theirs(line, start):
    try:
        return int(croniter(line, utc(start)).get_next(float))
    except CroniterBadDateError:
        return None


def matches(line, at):
    """By croniter's reading of the fields, without its search."""
    wanted = croniter.expand(line)[0]
    values = [at.minute, at.hour, at.day, at.month, at.isoweekday() % 7]
    minute, hour, day, month, weekday = (
        w == ["*"] or v in w for w, v in zip(wanted, values, strict=True)
    )
    is_either = wanted[2] != ["*"] and wanted[4] != ["*"]
    return minute and hour and month and (day or weekday if is_either else day and weekday)


def is_their_fault(line, at, their_time):
    """croniter's search passes over some days after February, which it accepts itself."""
    return (
        (their_time is None or at < their_time)
        and matches(line, utc(at))
        and (their_time is None or (utc(at).month == 3 and croniter.match(line, utc(at))))
    )


def against_croniter(count):
    cases = [("", schedule(), random.randint(10**9, 4 * 10**9), TIMES) for _ in range(count)]
    wrong = excused = 0
    for (_, line, start, _), times in zip(cases, ours(cases), strict=True):
        for at in times or [None]:
            their_time = theirs(line, start)
            if at != their_time and at and is_their_fault(line, at, their_time):
                excused += 1
            elif at != their_time:
                wrong += 1
                print(f'"{line}" after {utc(start)}: we say {at}, croniter {their_time}')
            start = at
    print(
        f"{count} schedules, {TIMES} times each: {wrong} differ from croniter, "
        f"apart from {excused} matching times that its search misses"
    )
    return wrong


def changes(zone, year):
    days = [datetime(year, 1, 1, tzinfo=timezone.utc) + timedelta(n) for n in range(366)]
    return [
        int(a.timestamp())
        for a, b in pairwise(days)
        if a.astimezone(zone).utcoffset() != b.astimezone(zone).utcoffset()
    ]


def by_the_rule(zone, line, start, end):
    """A local time is due when the clocks first show it, or a later one."""

    def local(at):
        return utc(at).astimezone(zone).replace(tzinfo=None)

    minutes, hours = croniter.expand(line)[0][:2]
    shown, due = local(start), []
    for at in range(start + 60, end, 60):
        now, is_due = local(at), False
        while shown < now:
            shown += timedelta(minutes=1)
            is_due |= all(
                w == ["*"] or v in w for w, v in [(minutes, shown.minute), (hours, shown.hour)]
            )
        due += [at] * is_due
    return due


def around_changes(count):
    cases, wanted = [], []
    for name in ZONES:
        for _ in range(count):
            day = random.choice(changes(ZoneInfo(name), random.randint(2010, 2060)))
            line = f"{field(0, 59, star=0.1)} {field(0, 4)} * * *"
            wanted.append(by_the_rule(ZoneInfo(name), line, day - 86400, day + 2 * 86400))
            cases.append((name, line, day - 86400, len(wanted[-1])))
    wrong = [
        case for case, times, due in zip(cases, ours(cases), wanted, strict=True) if times != due
    ]
    print(
        f"{len(cases)} schedules around clock changes in {len(ZONES)} zones: {len(wrong)} differ",
        *wrong,
    )
    return len(wrong)


def main():
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 10000
    seed = int(sys.argv[3]) if len(sys.argv) > 3 else random.randrange(10**9)
    print("seed", seed)
    random.seed(seed)
    sys.exit(1 if against_croniter(count) + around_changes(max(1, count // 100)) else 0)


main()
