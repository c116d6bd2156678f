// The methods of @ID@.proto.
import { CellError, serve, Status } from "cell-runtime";
import { create@SERVICE@Service, type EchoRequest, type @SERVICE@Handlers } from "./gen/@ID@.ts";

const COUNT_MAX = 1000;

let replies = 0n;

/** Checks a request, and returns how often to say its text. */
function checkedCount({ text, count }: EchoRequest): number {
  if (!text) throw new CellError(Status.INVALID_ARGUMENT, "there is no text to say");
  if (count > COUNT_MAX) {
    throw new CellError(Status.INVALID_ARGUMENT, `${count} times, limit ${COUNT_MAX}`);
  }
  return count || 1;
}

// Any handler may be async.
const handlers: @SERVICE@Handlers = {
  echo(request) {
    return { text: request.text.repeat(checkedCount(request)), number: ++replies };
  },

  // A yield waits while the client does not read. Other calls go on.
  *echoMany(request) {
    const count = checkedCount(request);
    for (let i = 0; i < count; i++) yield { text: request.text, number: ++replies };
  },
};

await serve(create@SERVICE@Service(handlers));
