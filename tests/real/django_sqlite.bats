#!/usr/bin/env bats
# Django migrates and writes its SQLite file beside a Cell program. See `make check-django`.
# shellcheck disable=SC2086,SC2154 # lists of words; variables of the helpers

load "$CELL_TOP/tests/integration/sqlite/shop"

tools=${DJANGO_VENV:-$CELL_BUILD/real/django}-sqlite

setup_file() {
	[ ! -e "$tools/ready" ] || return 0
	python3 -m venv "$tools"
	"$tools/bin/pip" -q install django
	touch "$tools/ready"
}

setup() {
	shop_setup
	mkdir -p store/migrations
	touch store/__init__.py store/migrations/__init__.py
	cat >settings.py <<-'PY'
		import os
		SECRET_KEY = "test"
		DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
		INSTALLED_APPS = ["store"] + ["django.contrib." + app for app in ("contenttypes", "auth", "sessions")]
		DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": os.environ["FILE"],
		    "OPTIONS": {"timeout": 60}}}
	PY
	cat >store/models.py <<-'PY'
		from django.db import models
		class Item(models.Model):
		    owner = models.ForeignKey("auth.User", models.CASCADE)
		    price = models.DecimalField(max_digits=8, decimal_places=2, null=True)
		    due = models.DateField(null=True)
		    code = models.UUIDField(null=True)
		    extra = models.JSONField(default=dict)
		    sold = models.IntegerField()
	PY
	export FILE=$PWD/db.sqlite3
	migrate
	python_run "from django.contrib.auth.models import User; import uuid
ada = User.objects.create_user('ada')
Item.objects.create(owner=ada, price='12.10', due='2031-05-06', code=uuid.uuid4(), sold=0)
Item.objects.create(owner=ada, price='3', sold=0)"
	FILE=$(cell sqlite adopt shop db.sqlite3)
	cell sqlite pull >tables.h
}

django() { PYTHONPATH=$PWD DJANGO_SETTINGS_MODULE=settings "$tools/bin/python" -m django "$@"; }
python_run() { django shell -v 0 -c "$1"; }
migrate() { yes | django makemigrations -v 0 store && django migrate -v 0; }

# compile DECLARATIONS STATEMENTS
compile() {
	cat >shop.c <<-C
		#include "tables.h"
		$1
		int main(void) { struct cell_call *call = cell_open("shop"); int err = 0; $2 return cell_exit(call, err); }
	C
	cellc $flags -o shop shop.c $libs
}

@test "each table is pulled, and its rows are written back as they were" {
	local tags
	before=$(sql .dump 'PRAGMA journal_mode')
	[[ $(<tables.h) == *'cell_decimal price;'*'cell_date due;'* ]]
	tags=$(sed -n 's/.*\]\] \([a-z_]*\) {$/\1/p' tables.h)
	[ "$(wc -l <<<"$tags")" = "$(sql .tables | wc -w)" ]
	compile '' "$(for tag in $tags; do
		echo "struct ${tag}_cursor $tag = ${tag}_each(call);
			for (struct $tag *it; !err && (it = ${tag}_next(&$tag));) err = ${tag}_put(call, it);
			err = ${tag}_end(&$tag) ?: err;"
	done)"
	./shop
	[ "$(sql .dump 'PRAGMA journal_mode')" = "$before" ]
}

@test "both write at once, and health names the column that a migration renames" {
	compile '[[sqlite::atomic]] static int sell(struct cell_call *call)
		{
			struct store_item item;
			int err = store_item_get(call, 1, &item);

			item.sold++;
			return err ?: store_item_update(call, &item);
		}' 'for (int i = 0; !err && i < 100; i++)
			err = sell(call) ?: store_item_insert(call, &(struct store_item){ .owner_id = 1, .extra = "{}" });'
	python_run "from django.db.models import F
for _ in range(100):
    Item.objects.filter(id=1).update(sold=F('sold') + 1)
    Item.objects.create(owner_id=1, sold=0)" 3>&- &
	locker=$!
	./shop
	wait "$locker"
	[ "$(python_run 'print(Item.objects.get(id=1).sold, Item.objects.count())')" = '200 202' ]

	echo '    note = models.TextField(null=True, default="")' >>store/models.py
	migrate
	./shop
	sed -i 's/sold =/sales =/' store/models.py
	migrate
	until_so 60 health_says "table store_item has no column 'sold'"
}
