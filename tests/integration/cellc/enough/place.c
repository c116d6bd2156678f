[[cell::service("enough")]];

[[cell::handler, place::near(caller), place::budget("1s"), place::prefer(cost),
  place::spread(region, 3)]]
static int placed_ping(struct cell_call *)
{
	return 0;
}
