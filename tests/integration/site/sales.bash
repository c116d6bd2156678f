# The sales of shop/billing/sales.c, and the mail that a real server gets.
# shellcheck disable=SC2154 # shop.bash and the helpers set them

load "$CELL_TOP/tests/integration/mail/smtp"

# If a story empties this, the shop is built without sales, its notice board and its model.
has_sales=yes

sales_open() {
	smtp_start plain
	cell mail server "$smtp_url" --no-tls --from shop@example.org
	cell payment ledger stripe-key
}

# sales_begin: audit entries outlive an application, so only newer ones count
sales_begin() {
	first_sale=$(<"$work/next")
	forgotten=
}

newer() { awk "\$1 >= $first_sale" | sort -n; }
events_count() { cell analytics --json | jq '[.counts[] | select(.event == "sold").count] | add // 0'; }
payments() { cell payment list --state "$1" --limit 10000 --json | jq -r '.payments[].amount' | sort -n; }
sales() { sql front "SELECT id FROM purchase WHERE id % 10 = 0 AND $1 ORDER BY id"; }

# billing_call METHOD JSON: billing answers commands only on the servers where it runs
billing_call() {
	local i
	for i in "${live[@]}"; do
		if mesh_on "$i" cell call billing "$@" 2>"$work/billing.log"; then return 0; fi
	done
	cat "$work/billing.log" >&2
	return 1
}

sales_agree() {
	local paid n
	paid=$(sales 'id % 3 != 0')
	n=$(wc -w <<<"$paid")
	same 'stock' $((-n)) "$(sql billing 'SELECT pieces FROM stock')" || return
	same 'payments' "$paid" "$(payments succeeded)" || return
	same 'declined payments' "$(sales 'id % 3 = 0')" "$(payments declined)" || return
	same 'audit entries' "$paid" "$(cell audit list --action sold --outcome ok --limit 0 --json |
		jq -r '.entries[].arguments.id' | newer)" || return
	same 'analytics' "$n" "$(events_count)" || return
	same 'addresses' "$(grep -vxF "$forgotten" <<<"$paid" | unchecked | sed 's/$/ Quince Lane/')" \
		"$(billing_call buyers "{\"id\": $checked}" | jq -r '.address // empty')"
}

# A fault may cut a payment whose card is then declined. Health names that sale, since the cut
# attempt may have charged. sales_agree shows that it has not, so the owners dismiss the sale.
cut_sales_dismiss() {
	[ -n "$has_sales" ] || return 0
	local runs id
	runs=$(cell jobs list billing/sell --state failed --limit 10000 --json) || return
	for id in $(jq -r '.runs[] | select(.has_dropped_step).id' <<<"$runs"); do
		((${id#sale-} % 3 == 0)) || return
		cell jobs cancel billing/sell "$id" || return
		echo "  dismissed: $id"
	done
}

# A mail may arrive twice, but with one Message-ID. A restore loses some orders that had a mail.
message_ids_agree() {
	local ids got
	ids=$(sales true)
	got=$(sort -u "$smtp/ids")
	same 'Message-IDs' "$ids" "$(cut -d@ -f1 <<<"$got" | grep -xF "$ids" | sort -n)" || return
	same 'Message-IDs of several orders' '' "$(cut -d' ' -f2 <<<"$got" | sort | uniq -d)" || return
	same 'mail of orders that were rolled back' '' "$(awk -F@ '$1 % 40 == 0' <<<"$got")"
}

# sales_check: then the newest buyer is forgotten, and must stay so through all later steps
sales_check() {
	local id
	settles 90 sales_agree
	settles 90 message_ids_agree
	cell audit verify
	id=$(sql billing 'SELECT id FROM buyer ORDER BY id DESC LIMIT 1')
	[ -z "$id" ] || grep -qxF "$id" <<<"$forgotten" || buyer_forget "$id"
}

# buyer_forget ID: billing has the key in its cache, and must not use it afterwards
buyer_forget() {
	local subject=billing/buyer:$1 letter opened
	letter=$(until_so 30 billing_call seal "{\"subject\": \"$subject\", \"bytes\": \"Dear\"}")
	opened=$(until_so 30 billing_call unseal "$letter")
	[[ $opened == *Dear* ]]
	cell security forget --yes "$subject" >/dev/null
	forgotten+=$'\n'$1
	opened=$(until_so 30 billing_call unseal "$letter")
	[[ $opened != *Dear* ]]
}

# sales_end: no file of a server has an address
sales_end() {
	local i
	for i in "${live[@]}"; do
		if grep -rlsF -D skip '0 Quince Lane' "${home[i]}" | grep .; then return 1; fi
	done
}
