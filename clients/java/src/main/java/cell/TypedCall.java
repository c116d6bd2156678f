package cell;

import com.google.protobuf.MessageLite;

/** The innermost {@link StreamCall}: it encodes and parses the messages. */
record TypedCall<Q extends MessageLite, R extends MessageLite>(Method<Q, R> method, ClientCall call)
    implements StreamCall<Q, R> {
  @Override
  public boolean send(Q request) {
    return call.sendItem(Client.encode(request));
  }

  @Override
  public void closeSend() {
    call.closeSend();
  }

  @Override
  public R receive() {
    return method.kind.serverStreams()
        ? call.receive(method::parseReply)
        : method.parseReply(call.awaitReply());
  }

  @Override
  public void close() {
    call.cancel();
  }
}
