"""Sends mail in three transactions, of which one commits."""

import contextlib

import cell
from mail_cell import Address, Message


@cell.atomic
def send(*addresses: str) -> None:
    for address in addresses:
        cell.send_mail(Message(to=[Address(address=address)], subject="From Python"))
    if "undone@example.org" in addresses:
        raise cell.InvalidArgumentError


def work(_context: cell.Context) -> None:
    with contextlib.suppress(cell.InvalidArgumentError):
        send("undone@example.org")
    with contextlib.suppress(cell.InvalidArgumentError):
        send("half@example.org", "no address")
    send("python@example.org")


cell.work(work)
