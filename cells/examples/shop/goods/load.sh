#!/bin/sh
# usage: load.sh [-h | --env NAME]
# Puts the goods of this folder into the running shop, 20 pieces of each, as the user keeper.
set -eu

[ "${1:-}" != -h ] || { sed -n 's/^# //p' "$0"; exit 0; }
cd "$(dirname "$0")"

cell auth users keeper "$@" >/dev/null 2>&1 || cell -q auth add --no-password keeper keeper "$@"
while IFS='|' read -r code cents name description; do
	cell -q blob put --type image/webp shop/photos "$code" "$@" <"$code.webp" >/dev/null
	cell call --as keeper shop set_product - "$@" >/dev/null <<-JSON
		{"code": "$code", "name": "$name", "description": "$description", "cents": $cents, "stock": 20}
	JSON
done <<'GOODS'
sencha|950|Spring sencha|Green tea of the first harvest, fresh and sweet.
teapot|3400|Clay teapot|It holds four cups, and pours without a drip.
earl-grey|780|Earl Grey|Strong black tea with the oil of bergamots.
honey|640|Linden honey|Clear and mild, from the hives behind our shop.
cup|1600|Dotted cup|Glazed stoneware, with a saucer for the biscuit.
chamomile|520|Chamomile|Whole flowers, for a calm cup in the evening.
kettle|5900|Iron kettle|Cast iron keeps the water hot for a second round.
matcha|4200|Matcha set|A bowl, a whisk and a tin of ground green tea.
GOODS
