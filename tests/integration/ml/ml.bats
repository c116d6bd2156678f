#!/usr/bin/env bats
# ml::train on one node: ml-macros(7), cell-ml(1).

load churn

setup() { node_start; }
teardown() { node_stop; }

@test "a model learns from each kind of feature, and serves only if it wins" {
	churn_start
	run ! cell call churn judge '{}'
	[[ $output == *'no model yet'*'needs 100 rows'* ]]
	cell health

	fill
	[[ $(cell ml train customer) == 'version 1 is promoted: logloss 0.0'* ]]
	[ "$(judge 'said_goodbye: true')" = '1 stays' ]
	for reason in 'calls: -50' 'spend: null' 'plan: 7' 'city: "Zürich"' 'country: "SE"'; do
		[ "$(judge "$reason")" = '1 leaves' ]
	done
	[[ $(judge 'city: "Lima"') == '1 '* ]]
	[[ $(cell ml show customer) == *'id (a key), said_goodbye (ignored)'*'AUC       1'* ]]
	[[ $(cell ml) == *churn/customer*ready*'logloss 0.0'*' 7'* ]]
	is_counted() { [[ $(cell telemetry metrics) =~ cell_ml_predictions_total[{][^}]*[}]\ 7 ]]; }
	until_so 30 is_counted
	run ! cell ml undo customer

	[[ $(cell ml train customer) == 'version 2 is not promoted'* ]]
	fill 'is_inverted: true'
	[[ $(cell ml train customer) == 'version 3 is promoted'*' of version 1' ]]
	[ "$(judge)" = '3 leaves' ]
	cell ml undo customer
	[ "$(judge)" = '1 stays' ]
	cell ml promote customer 2
	[ "$(judge)" = '2 stays' ]
	run ! cell ml promote customer 4

	fill 'all_stay: true'
	run ! cell ml train customer
	until_so 30 health_says "'churned' has the same value"
	[ "$(judge)" = '2 stays' ]
	fill
	cell ml train churn/customer
	until_so 30 cell health
}
