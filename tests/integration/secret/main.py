"""A greeter that answers with a secret. key.py is the example of secret-macros(7)."""

import cell
import greeter
from key import stripe_key


class Teller(greeter.GreeterServicer):
    def greet(self, request, context):
        return greeter.Greeting(text=stripe_key())

    greet_many = greet_all = greet_each = greet


cell.serve(Teller())
