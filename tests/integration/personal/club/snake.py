"""Passes each name of the topic `people` on to a topic, a job and a mail."""

import cell
from mail_cell import Address, Message
from snake_api import Named, Nothing, SnakeServicer


@cell.atomic
def pass_on(named: Named) -> None:
    cell.publish("names", named)
    cell.start_job("greet", named, run_id=str(named.id))
    to = [Address(address="snake@example.org")]
    cell.send_mail(Message(to=to, subject=named.name, about=f"club/member:{named.id}"))


class Snake(SnakeServicer):
    def note(self, request: Named, context: cell.Context, /) -> Nothing:
        pass_on(request)
        return Nothing()

    def greet(self, request: Named, context: cell.Context, /) -> Named:
        return Named(id=request.id, name=f"dear {request.name}")


cell.serve(Snake())
