#!/usr/bin/env bats
# The examples of scripts/oci, judged by Compose and by Kubernetes' API server.

load "$CELL_TOP/tests/lib/until"

setup() {
	PATH=$CELL_BUILD/kubernetes/bin:$PATH
	examples=$CELL_TOP/scripts/oci
	export HOME=$BATS_TEST_TMPDIR
	cd "$HOME" || return
}

teardown() {
	[ -z "${servers:-}" ] || kill -KILL "${servers[@]}"
}

# inside COMMAND...: in the network of etcd
inside() { nsenter --net --target "${servers[0]}" "$@"; }

kube() {
	inside kubectl --server https://127.0.0.1:6443 --token secret \
		--certificate-authority certs/apiserver.crt "$@"
}

kube_start() {
	openssl genrsa -out accounts.key 2048
	echo secret,admin,1,system:masters >tokens
	unshare --net sh -c 'ip link set lo up && exec etcd --unsafe-no-fsync' >etcd.log 2>&1 3>&- &
	servers=($!)
	until_so 60 grep -q 'ready to serve' etcd.log
	nsenter --net --target "${servers[0]}" kube-apiserver --etcd-servers http://127.0.0.1:2379 \
		--bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none \
		--cert-dir certs --token-auth-file tokens --service-cluster-ip-range 10.0.0.0/24 \
		--service-account-issuer cell --service-account-key-file accounts.key \
		--service-account-signing-key-file accounts.key >kube.log 2>&1 3>&- &
	servers+=($!)
	until_so 300 grep -q 'Serving securely' kube.log
	until_so 300 kube get namespace default
}

@test "Compose accepts its example" {
	docker-compose -f "$examples/compose.yaml" config >whole.yaml
	[ "$(grep -c 'CELL_SANDBOX: landlock' whole.yaml)" -ge 3 ]
	sed s/read_only/readonly/ "$examples/compose.yaml" >wrong.yaml
	run -1 docker-compose -f wrong.yaml config
}

@test "Kubernetes accepts the StatefulSet, also under the policy restricted" {
	[ "$(id -u)" -eq 0 ] || skip 'only root can make a network'
	kube_start
	kube label namespace default pod-security.kubernetes.io/warn=restricted
	kube apply --validate=strict --warnings-as-errors -f "$examples/statefulset.yaml"
	sed /allowPrivilegeEscalation/d "$examples/statefulset.yaml" >wrong.yaml
	run -1 kube apply --warnings-as-errors -f wrong.yaml
	[[ $output == *allowPrivilegeEscalation* ]]
}
