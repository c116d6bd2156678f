from collections.abc import Iterator

import cell
from bank import Account, BankServicer, Deposit, Entry, Filter, Receipt
from fraud import FraudClient

accounts = cell.Table(Account)
fraud = FraudClient("fraud")


class Bank(BankServicer):
    @cell.atomic
    def deposit(self, request: Deposit, context: cell.Context) -> Receipt:
        if request.amount <= 0:
            raise cell.InvalidArgumentError(f"amount {request.amount} is not positive")
        with cell.mutex(f"account-{request.account}"):  # held until the commit
            account = accounts.get(request.account)
            verdict = fraud.check(owner=account.owner, amount=request.amount)
            if verdict.suspicious:
                raise cell.FailedPreconditionError(verdict.reason)
            account.balance += request.amount
            accounts.put(account)
        return Receipt(balance=account.balance, owner=account.owner)

    def list(self, request: Filter, context: cell.Context) -> Iterator[Entry]:
        for account in accounts.scan():
            if account.balance >= request.min_balance:
                yield Entry(account=account.id, balance=account.balance)


cell.serve(Bank())
