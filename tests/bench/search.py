"""The measurements of search.sh, which runs this in the folder of its programs."""

import itertools
import math
import random
import re
import sqlite3
import string
import subprocess
import sys
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator

Docs = list[tuple[str, str]]
Find = Callable[[list[str]], list[list[int]]]


def run(command: list[str], lines: Iterable[str]) -> list[str]:
    return subprocess.run(
        command,
        input="".join(line + "\n" for line in lines),
        text=True,
        stdout=subprocess.PIPE,
        check=True,
    ).stdout.splitlines()


def ask(program: str, texts: list[str]) -> list[list[int]]:
    """For each text: microseconds, the total, and ids."""
    return [[int(n) for n in line.split()] for line in run([f"{program}/docs"], texts)]


# ---- ranking: each engine takes the documents, and returns a function from texts to ids ----


def cell(program: str) -> Callable[[Docs], Find]:
    def make(docs: Docs) -> Find:
        run([f"{program}/docs", "load"], (f"{title}\t{text}" for title, text in docs))
        return lambda texts: [answer[2:] for answer in ask(program, texts)]

    return make


def xapian_bm25(docs: Docs) -> Find:
    import xapian

    db = xapian.WritableDatabase("xapian", xapian.DB_CREATE)
    terms, parser, enquire = xapian.TermGenerator(), xapian.QueryParser(), xapian.Enquire(db)
    terms.set_stemmer(xapian.Stem("english"))
    for title, text in docs:
        doc = xapian.Document()
        terms.set_document(doc)
        terms.index_text(title, 2)
        terms.index_text(text)
        db.add_document(doc)
    parser.set_stemmer(xapian.Stem("english"))
    enquire.set_weighting_scheme(xapian.BM25Weight(1.2, 0, 1, 0.75, 0.5))

    def find(text: str) -> list[int]:
        enquire.set_query(parser.parse_query(text, 0))
        return [hit.docid for hit in enquire.get_mset(0, 10)]

    return lambda texts: [find(text) for text in texts]


def plain_fts5(docs: Docs) -> Find:
    db = sqlite3.connect(":memory:")
    db.execute("CREATE VIRTUAL TABLE t USING fts5 (title, text, tokenize = porter)")
    db.executemany("INSERT INTO t VALUES (?, ?)", docs)
    find = "SELECT rowid FROM t WHERE t MATCH ? ORDER BY rank LIMIT 10"
    return lambda texts: [
        [row[0] for row in db.execute(find, [" OR ".join(text.split())])] for text in texts
    ]


def plain_postgres(docs: Docs) -> Find:
    psql = ["psql", "-XqAt", "-v", "ON_ERROR_STOP=1"]
    run(
        psql,
        ["CREATE TABLE plain (id int, v tsvector);"]
        + [
            f"INSERT INTO plain VALUES ({i}, setweight(to_tsvector('english', $${title}$$), 'B') "
            f"|| setweight(to_tsvector('english', $${text} $$), 'C'));"
            for i, (title, text) in enumerate(docs, 1)
        ],
    )
    return lambda texts: [
        [int(n) for n in line.split()]
        for line in run(
            psql,
            (
                f"SELECT array_to_string(ARRAY(SELECT id FROM plain, to_tsquery('english', "
                f"'{' | '.join(text.split())}') q WHERE v @@ q "
                "ORDER BY ts_rank(v, q, 1) DESC LIMIT 10), ' ');"
                for text in texts
            ),
        )
    ]


def records(path: str) -> Iterator[dict[str, str]]:
    """Each record as a map from its letters to their texts."""
    with open(path, encoding="latin-1") as file:
        for record in re.split(r"^\.I .*\n", file.read(), flags=re.MULTILINE)[1:]:
            parts, fields = (
                re.split(r"^\.([TABW]) *\n", record, flags=re.MULTILINE),
                defaultdict(str),
            )
            for letter, text in zip(parts[1::2], parts[2::2], strict=True):
                fields[letter] += " ".join(text.split())
            yield fields


def with_typo(text: str, draw: random.Random) -> str:
    """One random edit in one random word of four letters or more."""
    words = text.split()
    at = draw.choice([i for i, word in enumerate(words) if len(word) >= 4 and word.isalpha()])
    word = words[at]
    while words[at] == word:
        i, letter = draw.randrange(len(word) - 1), draw.choice(string.ascii_lowercase)
        words[at] = word[:i] + draw.choice(
            [
                word[i + 1 :],
                letter + word[i:],
                letter + word[i + 1 :],
                word[i + 1] + word[i] + word[i + 2 :],
            ]
        )
    return " ".join(words)


def ndcg(answers: list[list[int]], relevant: dict[int, set[int]]) -> float:
    def gain(hits: list[int]) -> float:
        return sum(hit / math.log2(rank + 2) for rank, hit in enumerate(hits[:10]))

    return sum(
        gain([i in relevant[n] for i in ids]) / gain([1] * len(relevant[n]))
        for n, ids in enumerate(answers, 1)
    ) / len(answers)


def ranking(folder: str) -> None:
    docs = [(r["T"], r["W"]) for r in records(f"{folder}/cran.all.1400")]
    texts = [" ".join(re.findall("[a-z0-9]+", r["W"])) for r in records(f"{folder}/cran.qry")]
    draw, relevant = random.Random(1), defaultdict(set)
    typos = [with_typo(text, draw) for text in texts]
    with open(f"{folder}/cranqrel", encoding="ascii") as file:
        for query, doc, grade in (map(int, line.split()) for line in file if line.strip()):
            if grade > 0:
                relevant[query].add(doc)
    print(f"nDCG@10 of {len(texts)} queries on {len(docs)} documents; grades 1 to 4 count alike")
    print(f"{'':24}as typed  one typo    loss  ms a query")
    for name, make in [
        ("search, embedded", cell("embedded")),
        ("search on PostgreSQL", cell("real")),
        ("Xapian, BM25", xapian_bm25),
        ("PostgreSQL, ts_rank", plain_postgres),
        ("plain FTS5", plain_fts5),
    ]:
        find = make(docs)
        began = time.monotonic()
        good, bad = ndcg(find(texts), relevant), ndcg(find(typos), relevant)
        print(
            f"{name:24}{good:8.3f}{bad:10.3f}{1 - bad / good:8.1%}"
            f"{(time.monotonic() - began) * 500 / len(texts):12.1f}",
            flush=True,
        )
    print("target: at least 0.38, and a loss under 10%")


# ---- speed ----


def speed(n_rows: int) -> None:
    """Rows of 20 words, by Zipf's law over 100,000."""
    draw, counts = random.Random(1), Counter()
    words = ["".join(draw.choices("bcdfgklmnprtvaeiou", k=8)) + "x" for _ in range(100000)]
    sums = list(itertools.accumulate(1 / rank for rank in range(1, len(words) + 1)))

    def row() -> str:
        chosen = draw.choices(words, cum_weights=sums, k=20)
        counts.update(set(chosen))
        return " ".join(chosen[:4]) + "\t" + " ".join(chosen[4:])

    rows = [row() for _ in range(n_rows)]
    began = time.monotonic()
    run(["large/docs", "load"], rows)
    print(f"{n_rows} rows were written and indexed in {time.monotonic() - began:.1f} s")
    print(f"{'two words, each in':28}    hits   p50 ms   p99 ms")
    for name, least, mends in [
        ("0.01% to 1% of the rows", 1e-4, False),
        ("0.5% to 1%", 5e-3, False),
        ("0.01% to 1%, with a typo", 1e-4, True),
    ]:
        fit = [word for word, n in counts.items() if least <= n / n_rows < 0.01]
        texts = [" ".join(draw.sample(fit, 2)) for _ in range(1000)]
        answers = ask("large", [with_typo(text, draw) if mends else text for text in texts])
        times = sorted(answer[0] / 1000 for answer in answers)
        print(f"{name:28}{sum(a[1] for a in answers) // 1000:8}{times[499]:9.2f}{times[989]:9.2f}")
    print("target: p99 under 20 ms at a million rows")


if sys.argv[2]:
    ranking(sys.argv[2])
if int(sys.argv[1]):
    speed(int(sys.argv[1]))
