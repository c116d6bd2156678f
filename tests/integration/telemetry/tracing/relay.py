"""Logs a line, and passes a greeting on to the cell `greeter`."""

import logging

import cell
from greeter import GreeterClient, GreeterServicer, Greeting, Hello

greeter = GreeterClient()


class Relay(GreeterServicer):
    def greet(self, request: Hello, context: cell.Context) -> Greeting:
        logging.info("relaying name=%s", request.name)
        if request.name == "nobody":
            raise cell.UnavailableError("nobody is at home")
        return greeter.greet(request)


cell.serve(Relay())
