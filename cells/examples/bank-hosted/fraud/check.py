import cell
from fraud import FraudServicer, Query, Verdict

SUSPICIOUS = 1_000_000


class Fraud(FraudServicer):
    def check(self, request: Query, context: cell.Context) -> Verdict:
        if request.amount >= SUSPICIOUS:
            return Verdict(suspicious=True, reason="where does so much come from?")
        return Verdict()


cell.serve(Fraud())
