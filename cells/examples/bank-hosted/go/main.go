package main

import (
	"context"
	"fmt"
	"log"

	"cell.internal/cell"
	"cell.internal/cell/host"
	"example.com/bank/build/bank"
	"example.com/bank/build/fraud"
)

var accounts = host.NewTable[*bank.Account]()
var checker = fraud.NewFraudClient(cell.Open("fraud"))

type server struct{}

func (server) Deposit(ctx context.Context, in *bank.Deposit) (out *bank.Receipt, err error) {
	if in.Amount <= 0 {
		return nil, cell.Errorf(cell.InvalidArgument, "amount %d is not positive", in.Amount)
	}
	err = host.Mutex{Name: fmt.Sprint("account-", in.Account)}.Do(ctx, func(ctx context.Context) error {
		return host.Atomic(ctx, func(ctx context.Context) error {
			account, err := accounts.Get(ctx, in.Account)
			if err != nil {
				return err
			}
			verdict, err := checker.Check(ctx, &fraud.Query{Owner: account.Owner, Amount: in.Amount})
			if err != nil {
				return err
			}
			if verdict.Suspicious {
				return cell.Errorf(cell.FailedPrecondition, "%s", verdict.Reason)
			}
			account.Balance += in.Amount
			out = &bank.Receipt{Balance: account.Balance, Owner: account.Owner}
			return accounts.Put(ctx, account)
		})
	})
	return out, err
}

func (server) List(ctx context.Context, in *bank.Filter, out cell.Sender[*bank.Entry]) error {
	return accounts.Scan(ctx, host.Range{}, func(account *bank.Account) error {
		if account.Balance < in.GetMinBalance() {
			return nil
		}
		return out.Send(&bank.Entry{Account: account.Id, Balance: account.Balance})
	})
}

func main() {
	if err := host.Serve(context.Background(), bank.NewBankService(server{})); err != nil {
		log.Fatal(err)
	}
}
