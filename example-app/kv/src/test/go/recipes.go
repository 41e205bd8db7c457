package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	workers  = 3
	turns    = 10
	accounts = 5
)

// recipes uses the locks, elections and transactions of etcd's Go client with these members, and prints what came out.
func recipes(endpoints string) error {
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(endpoints, ","), DialTimeout: 10 * time.Second})
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	if _, err := client.Put(ctx, "counter", "0"); err != nil {
		return err
	}
	if err := each(client, func(session *concurrency.Session, worker int) error { return count(ctx, client, session) }); err != nil {
		return err
	}
	counted, err := client.Get(ctx, "counter")
	if err != nil {
		return err
	}
	fmt.Printf("lock: counted to %s\n", counted.Kvs[0].Value)

	var leaders sync.Map
	err = each(client, func(session *concurrency.Session, worker int) error {
		election := concurrency.NewElection(session, "election")
		if err := election.Campaign(ctx, strconv.Itoa(worker)); err != nil {
			return err
		}
		leader, err := election.Leader(ctx)
		if err != nil {
			return err
		}
		leaders.Store(string(leader.Kvs[0].Value), true)
		return election.Resign(ctx)
	})
	if err != nil {
		return err
	}
	led := 0
	leaders.Range(func(any, any) bool { led++; return true })
	fmt.Printf("election: %d led\n", led)

	for account := 0; account < accounts; account++ {
		if _, err := client.Put(ctx, fmt.Sprint("account/", account), "100"); err != nil {
			return err
		}
	}
	// Such a transaction reads at a revision that another member may not have yet. So it needs one member, also with etcd.
	one, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(endpoints, ",")[:1], DialTimeout: 10 * time.Second})
	if err != nil {
		return err
	}
	defer one.Close()
	err = each(client, func(session *concurrency.Session, worker int) error { return transfer(one, worker) })
	if err != nil {
		return err
	}
	sum := 0
	all, err := client.Get(ctx, "account/", clientv3.WithPrefix())
	if err != nil {
		return err
	}
	for _, account := range all.Kvs {
		amount, err := strconv.Atoi(string(account.Value))
		if err != nil {
			return err
		}
		sum += amount
	}
	fmt.Printf("transactions: %d in %d accounts\n", sum, len(all.Kvs))
	return nil
}

// each runs a task with several sessions at the same time.
func each(client *clientv3.Client, task func(session *concurrency.Session, worker int) error) error {
	failures := make(chan error, workers)
	for worker := 0; worker < workers; worker++ {
		go func() {
			session, err := concurrency.NewSession(client, concurrency.WithTTL(10))
			if err == nil {
				err = task(session, worker)
				session.Close()
			}
			failures <- err
		}()
	}
	for worker := 0; worker < workers; worker++ {
		if err := <-failures; err != nil {
			return err
		}
	}
	return nil
}

// count reads and writes a counter in two steps, which only works with a lock.
func count(ctx context.Context, client *clientv3.Client, session *concurrency.Session) error {
	mutex := concurrency.NewMutex(session, "lock")
	for turn := 0; turn < turns; turn++ {
		if err := mutex.Lock(ctx); err != nil {
			return err
		}
		found, err := client.Get(ctx, "counter")
		if err != nil {
			return err
		}
		number, err := strconv.Atoi(string(found.Kvs[0].Value))
		if err != nil {
			return err
		}
		if _, err := client.Put(ctx, "counter", strconv.Itoa(number+1)); err != nil {
			return err
		}
		if err := mutex.Unlock(ctx); err != nil {
			return err
		}
	}
	return nil
}

// transfer moves money between accounts in software transactional memory.
func transfer(client *clientv3.Client, worker int) error {
	for turn := 0; turn < turns; turn++ {
		from, to := fmt.Sprint("account/", (worker+turn)%accounts), fmt.Sprint("account/", (worker+3*turn+1)%accounts)
		_, err := concurrency.NewSTM(client, func(stm concurrency.STM) error {
			if from == to {
				return nil
			}
			a, _ := strconv.Atoi(stm.Get(from))
			b, _ := strconv.Atoi(stm.Get(to))
			stm.Put(from, strconv.Itoa(a-turn))
			stm.Put(to, strconv.Itoa(b+turn))
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
