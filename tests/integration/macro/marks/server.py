"""Serves marked.proto."""

import cell
from marked import Login, MarkedServicer


class Marked(MarkedServicer):
    def echo(self, request: Login, context: cell.Context, /) -> Login:
        return request


cell.serve(Marked())
