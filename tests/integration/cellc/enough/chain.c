[[chain::contract(coin = "coin.json")]];

int coin_count(struct cell_call *call, struct cell_uint256 *ret_supply)
{
	return coin_total_supply(call, ret_supply);
}
