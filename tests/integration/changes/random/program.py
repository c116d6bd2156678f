"""Writes the C source of a cell.

All versions have the same handlers. Each takes the number of an item and a list of values.
A row is its id and then its columns, and 0 stands for NULL.
"""

from source import Column, Item, Source, Table

HEAD = """#include <cell/blob.h>
#include <cell/cell.h>
#include <cell/jobs.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
[[cell::service("{name}")]];
struct [[cell::message]] numbers {{ int64_t item; size_t n_values; const int64_t *values; }};
struct [[cell::message]] ticket {{ int64_t id; }};
struct [[db::table]] gate{cell} {{ [[db::key]] int64_t id; int64_t step; }};
struct [[db::table]] journal{cell} {{ [[db::key, db::serial]] int64_t id; const char *text; }};
#define TEXT(...) cell_arena_printf(cell_arena(call), __VA_ARGS__)
#define NOTE(...) journal{cell}_insert(call, &(struct journal{cell}){{ .text = TEXT(__VA_ARGS__) }})
#define REPLY(value) cell_append(call, out->n_values, out->values, (int64_t)(value))
"""

HANDLER = """[[cell::handler]]
static int {verb}(struct cell_call *call, const struct numbers *in, struct numbers *out)
{{
	const int64_t *v = in->values;

	(void)v, (void)out;
{cases}	return cell_refuse(call, CELL_UNIMPLEMENTED, "no such item");
}}
"""

SUBSCRIBER = """[[stream::subscribe("{topic}", group = "{name}", retries = 100, backoff = "5m"),
  db::atomic]]
static int {name}(struct cell_call *call, const struct {message} *in)
{{
	struct gate{cell} gate = {{ 0 }};
	int err = gate{cell}_get(call, 1, &gate);

	if (err && err != CELL_NOT_FOUND)
		return err;
	if (gate.step < in->due)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "not due yet");
	return {note};
}}
"""

TASK = """[[jobs::task(unique = "{{id}}"), db::atomic]]
static int {name}(struct cell_call *call, const struct {message} *in) {{ return {note}; }}
"""

WORKFLOW = """[[jobs::step, db::atomic]]
static int before(struct cell_call *call, const struct ticket *in)
{{
	return NOTE("before %" PRId64, in->id);
}}
[[jobs::step, db::atomic]]
static int after(struct cell_call *call, const struct {message} *in) {{ return {note}; }}
[[jobs::workflow(unique = "{{id}}")]]
static int {name}(struct cell_call *call, const struct {message} *in)
{{
	return before(call, &(struct ticket){{ in->id }}) ?: jobs_await(call, "{signal}", "3d", NULL)
		?: jobs_await(call, "go", "3d", NULL) ?: after(call, in);
}}
"""

TABLE_LIST = """{{
		struct {name}_cursor all = {name}_each(call);
		int err = 0;

		for (struct {name} *row; !err && (row = {name}_next(&all));)
			err = {replies};
		return {name}_end(&all) ?: err;
	}}"""

BUCKET_LIST = """{{
		struct cell_blob object;
		int err = 0;

		for (size_t i = 0; !err && i < in->n_values; i++)
			err = {name}_get(call, TEXT("%" PRId64, v[i]), &object)
				?: REPLY(atoll((const char *)object.data));
		return err;
	}}"""


def column_text(source: Source, column: Column) -> str:
    marks = []
    if column.former:
        marks.append(f'db::renamed(from = "{column.former}")')
    if column.default:
        marks.append(f"db::default({column.default})")
    if column.factor:
        marks.append(f"db::computed(id * {column.factor})")
    if column.key:
        marks.append(f"db::{column.key}")
    if column.minimum:
        marks.append(f"db::check({column.name} >= {column.minimum})")
    if column.on_delete:
        marks.append(f'db::ref("{source.tables[0].name}", on_delete = {column.on_delete})')
    text = f"bool has_{column.name}; " if column.is_nullable() else ""
    if marks:
        text += f"[[{', '.join(marks)}]] "
    return f"\t{text}int{64 if column.is_wide else 32}_t {column.name};\n"


def message_text(tag: str, item: Item, marks: str = "") -> str:
    text = f"struct [[cell::message{marks}]] {tag} {{\n\tint64_t id, due;\n"
    for member in item.members:
        mark = f'[[cell::renamed(from = "{member.former}")]] ' if member.former else ""
        text += f"\t{mark}int64_t {member.name};\n"
    return text + "};\n"


def message_value(tag: str, item: Item) -> str:
    members = "".join(f", .{it.name} = v[{i}]" for i, it in enumerate(item.members, 2))
    return f"&(struct {tag}){{ .id = v[0], .due = v[1]{members} }}"


def note_text(word: str, item: Item) -> str:
    formats = "".join(f' " {member.number}=%" PRId64' for member in item.members)
    values = "".join(f", in->{member.name}" for member in item.members)
    return f'NOTE("{word} %" PRId64{formats}, in->id{values})'


class Program:
    def __init__(self, source: Source, cell: int) -> None:
        self.source = source
        self.cell = cell
        self.text = HEAD.format(name=source.cells[cell].name, cell=cell)
        self.cases = {"add": "", "erase": "", "list": ""}

    def has(self, item: Item) -> bool:
        return item.is_declared and item.cell == self.cell

    def case_add(self, verb: str, item: Item, statement: str) -> None:
        self.cases[verb] += f"\tif (in->item == {item.number}) {statement}\n"

    def table_add(self, table: Table) -> None:
        name = table.name
        marks = "".join(f'"{column}", ' for column in table.dropped).rstrip(", ")
        if marks:
            marks = f", db::dropped({marks})"
        self.text += f"struct [[db::table{marks}]] {name} {{\n\t[[db::key]] int64_t id;\n"
        row, replies = ".id = v[0]", "REPLY(row->id)"
        for i, column in enumerate(table.columns, 1):
            self.text += column_text(self.source, column)
            row += f", .{column.name} = v[{i}]"
            if column.is_nullable():
                row += f", .has_{column.name} = v[{i}] != 0"
            replies += f" ?: REPLY(row->{column.name})"
        self.text += "};\n"
        self.case_add("add", table, f"return {name}_insert(call, &(struct {name}){{ {row} }});")
        self.case_add("erase", table, f"return {name}_delete(call, v[0]);")
        self.case_add("list", table, TABLE_LIST.format(name=name, replies=replies))

    def topic_add(self, topic: Item) -> None:
        self.text += message_text("placed", topic, f', stream::topic("{topic.name}", key = id)')
        value = message_value("placed", topic)
        self.case_add("add", topic, f"return placed_publish(call, {value});")

    def group_add(self, group: Item) -> None:
        topic = self.source.topic
        if not self.has(topic):
            self.text += message_text("placed", topic)
        note = note_text("message", topic)
        self.text += SUBSCRIBER.format(
            topic=topic.name, name=group.name, message="placed", cell=self.cell, note=note
        )

    def task_add(self, task: Item) -> None:
        self.text += message_text("letter", task)
        self.text += TASK.format(name=task.name, message="letter", note=note_text("task", task))
        value = message_value("letter", task)
        self.case_add("add", task, f'return {task.name}_later(call, {value}, "1d");')

    def workflow_add(self, workflow: Item) -> None:
        name, note = workflow.name, note_text("after", workflow)
        self.text += message_text("order", workflow)
        self.text += WORKFLOW.format(
            name=name, message="order", note=note, signal=self.source.signal.name
        )
        value = message_value("order", workflow)
        self.case_add("add", workflow, f"return {name}_start(call, {value}, NULL);")

    def bucket_add(self, bucket: Item) -> None:
        name, text = bucket.name, 'TEXT("%" PRId64, v[0])'
        self.text += f'[[blob::bucket("{name}")]];\n'
        put = f"return {name}_put(call, {text}, {text}, strlen({text}) + 1, NULL);"
        self.case_add("add", bucket, put)
        self.case_add("list", bucket, BUCKET_LIST.format(name=name))


def program_text(source: Source, cell: int, namespace: str) -> str:
    program = Program(source, cell)
    for table in source.tables:
        if program.has(table):
            program.table_add(table)
    for item, add in (
        (source.topic, program.topic_add),
        (source.group, program.group_add),
        (source.task, program.task_add),
        (source.workflow, program.workflow_add),
        (source.bucket, program.bucket_add),
    ):
        if program.has(item):
            add(item)
    for verb, cases in program.cases.items():
        program.text += HANDLER.format(verb=verb, cases=cases)
    return program.text.replace("db::", f"{namespace}::")
