"""Serves snake.proto. Any key names its user."""

import cell
from http_credentials_api import CredentialsServicer, IdentifyReply, IdentifyRequest
from issue_api import IssuerClient, Order
from snake_api import Answer, SnakeServicer


class Credentials(CredentialsServicer):
    def identify(self, request: IdentifyRequest, context: cell.Context, /) -> IdentifyReply:
        order = Order(subject=request.credential, life_s=60, name="Zoë", verified_email="z@b.test")
        with IssuerClient("auth") as issuer:
            return IdentifyReply(token=issuer.issue(order).token)


class Snake(SnakeServicer):
    def me(self, request: Answer, context: cell.Context, /) -> Answer:
        return Answer(text=f"{context.user}|{context.user_name}|{context.user_email}")


cell.serve(Snake(), Credentials())
