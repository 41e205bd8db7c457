// Takes the place of etcd's server in the tests of Kubernetes.
module go.etcd.io/etcd/server/v3

go 1.27
