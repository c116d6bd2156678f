"""The cell of library.proto. It echoes."""

import cell

import library_cell as api


class Servicer(api.LibraryServicer):
    def change(self, request: api.Options, context: cell.Context) -> api.Options:
        return request


cell.serve(Servicer())
