[[payment::stripe(key = "stripe-key")]];

int order_cancel(struct cell_call *call)
{
	return payment_refund(call, "order-7", 0, NULL);
}
