#!/usr/bin/env bats
# Django migrates and writes its tables beside a Cell program. See `make check-django`.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/until"

tools=${DJANGO_VENV:-$CELL_BUILD/real/django}

setup_file() {
	[ ! -e "$tools/ready" ] || return 0
	python3 -m venv "$tools"
	"$tools/bin/pip" -q install django psycopg2-binary
	touch "$tools/ready"
}

setup() {
	compile_setup
	node_start
	postgres_start
	project_enter "$dir/shop" shop
	mkdir -p store/migrations
	touch store/__init__.py store/migrations/__init__.py
	cat >settings.py <<-PY
		SECRET_KEY = "test"
		USE_TZ = True
		DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
		INSTALLED_APPS = ["django.contrib.contenttypes", "django.contrib.auth", "store"]
		DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "$PGDATABASE"}}
	PY
	cat >store/models.py <<-'PY'
		from django.db import models
		class Item(models.Model):
		    owner = models.ForeignKey("auth.User", models.CASCADE)
		    price = models.DecimalField(max_digits=8, decimal_places=2, null=True)
		    sold = models.IntegerField()
	PY
}

teardown() {
	[ -z "${seller:-}" ] || wait "$seller" || true
	postgres_stop
	node_stop
}

django() { PYTHONPATH=$PWD DJANGO_SETTINGS_MODULE=settings "$tools/bin/python" -m django "$@"; }
python_run() { django shell -v 0 -c "from store.models import *; from django.db import transaction; $1"; }
migrate() { yes | django makemigrations -v 0 store && django migrate -v 0; }
field_add() { echo "    $1" >>store/models.py && migrate; }
schema() { "$PG_BIN/pg_dump" -s -N cell | grep -v '^\\'; }
health_says() { [[ $(cell health 2>&1) == *"$1"* ]]; }

# ./shop N: N times, count a sale of item 1, and add an item
shop_build() {
	cell postgres pull store_item auth_user >tables.h
	cat >shop.c <<-'C'
		#include "tables.h"
		#include <stdlib.h>
		[[postgres::atomic]] static int sell(struct cell_call *call)
		{
			struct store_item item;
			struct auth_user owner;
			int err = store_item_get(call, 1, &item) ?: auth_user_get(call, item.owner_id, &owner);

			if (err)
				return err;
			item.sold++;
			err = store_item_update(call, &item);
			item.id = item.sold = 0;
			return err ?: store_item_insert(call, &item);
		}
		int main(int, char **argv)
		{
			struct cell_call *call = cell_open("shop");
			int err = 0;

			for (int n = atoi(argv[1]); !err && n; n--)
				err = sell(call);
			return cell_exit(call, err);
		}
	C
	cellc --start $flags -o shop shop.c $libs
}

# django_sells N: the same, at Django's READ COMMITTED
django_sells() {
	python_run "
import time
for _ in range($1):
    with transaction.atomic():
        item = Item.objects.select_for_update().get(id=1)
        item.sold += 1
        item.save()
        Item.objects.create(owner=item.owner, price=item.price, sold=0)
    time.sleep(0.02)"
}

has_sales() { [ "$(sql 'SELECT sold FROM store_item WHERE id = 1')" -gt 0 ]; }
totals() { sql "SELECT sum(sold), count(*) - 1, string_agg(DISTINCT price::text, ' ') FROM store_item"; }

@test "neither loses a write of the other, and health names what a migration has broken" {
	migrate
	python_run 'from django.contrib.auth.models import User
Item.objects.create(owner=User.objects.create(username="ada"), price="19.90", sold=0)'
	before=$(schema)
	shop_build
	django_sells 200 3>&- &
	seller=$!
	until_so 60 has_sales
	./shop 200
	wait "$seller"
	[ "$(totals)" = '400|400|19.90' ]
	[ "$(schema)" = "$before" ]
	django makemigrations --check

	field_add 'note = models.TextField(null=True, db_index=True)'
	./shop 1
	cell health

	# Django keeps a default to itself.
	field_add 'size = models.IntegerField(default=3)'
	until_so 60 health_says "its column 'size' needs a value"
	run ! ./shop 1
	shop_build
	./shop 1
	until_so 60 cell health

	sed -i 's/^    price = models.DecimalField(/&db_column="cost", /' store/models.py
	migrate
	until_so 60 health_says "has no column 'price'"
	run ! ./shop 1
	django_sells 1
	shop_build
	./shop 1
	until_so 60 cell health
	[ "$(sql 'SELECT sum(sold), count(*) - 1 FROM store_item')" = '404|404' ]
}
