# Medians and targets of the measurements values[KEY, ROUND].

# Over the rounds. It leaves the least in LOW and the most in HIGH.
function median(key,    sorted, i, j) {
	for (i = 1; i <= rounds; i++) {
		for (j = i; j > 1 && sorted[j - 1] > values[key, i]; j--)
			sorted[j] = sorted[j - 1]
		sorted[j] = values[key, i]
	}
	LOW = sorted[1]
	HIGH = sorted[rounds]
	return (sorted[int((rounds + 1) / 2)] + sorted[int(rounds / 2) + 1]) / 2
}

# A ratio within each round: of KEY over the larger of ONE and OTHER.
function target(what, key, one, other, sign, bound,    i, below, ratio) {
	if (!((key, 1) in values) || !((one, 1) in values) || !((other, 1) in values))
		return
	for (i = 1; i <= rounds; i++) {
		below = values[one, i] > values[other, i] ? values[one, i] : values[other, i]
		values[what, i] = values[key, i] / below
	}
	ratio = median(what)
	printf "%-50s %5.2f (%.2f-%.2f)  %s%s %s\n", what, ratio, LOW, HIGH, sign, bound,
		(sign == "<=" ? ratio <= bound : ratio >= bound) ? "met" : "MISSED"
}
