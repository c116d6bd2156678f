import cells.bench.Reply;
import cells.bench.Request;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollDomainSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainSocketAddress;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The peer: grpc-java on Netty's epoll transport. It makes the same library calls as generated
 * stubs. Direct executors are its fastest setting: handlers and callbacks run on the event loop,
 * and unlike Cell's they must not block.
 */
final class Grpc {
  private static final MethodDescriptor<Request, Reply> ECHO =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(Request.getDefaultInstance()),
              ProtoUtils.marshaller(Reply.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("cell.bench.v1.Bench/Echo")
          .build();
  private static final EventLoopGroup LOOP =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("grpc", true), EpollIoHandler.newFactory());

  private Grpc() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    var service =
        ServerServiceDefinition.builder(ECHO.getServiceName())
            .addMethod(ECHO, ServerCalls.asyncUnaryCall(Grpc::echo));
    NettyServerBuilder.forAddress(new DomainSocketAddress(args[0]))
        .channelType(EpollServerDomainSocketChannel.class)
        .withChildOption(ChannelOption.SO_KEEPALIVE, null)
        .bossEventLoopGroup(LOOP)
        .workerEventLoopGroup(LOOP)
        .directExecutor()
        .addService(service.build())
        .build()
        .start()
        .awaitTermination();
  }

  static Load.Stub connect(String path) {
    Channel channel =
        NettyChannelBuilder.forAddress(new DomainSocketAddress(path))
            .channelType(EpollDomainSocketChannel.class, DomainSocketAddress.class)
            .eventLoopGroup(LOOP)
            .withOption(ChannelOption.SO_KEEPALIVE, null)
            .overrideAuthority("localhost")
            .usePlaintext()
            .directExecutor()
            .build();
    return new Load.Stub(
        request -> ClientCalls.blockingUnaryCall(channel, ECHO, options(), request),
        request -> callAsync(channel, request));
  }

  private static void echo(Request request, StreamObserver<Reply> replies) {
    replies.onNext(Echo.answer(request));
    replies.onCompleted();
  }

  private static io.grpc.CallOptions options() {
    return io.grpc.CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS);
  }

  private static CompletableFuture<Reply> callAsync(Channel channel, Request request) {
    FutureReply future = new FutureReply();
    ClientCalls.asyncUnaryCall(channel.newCall(ECHO, options()), request, future);
    return future;
  }

  private static final class FutureReply extends CompletableFuture<Reply>
      implements StreamObserver<Reply> {
    private Reply reply;

    @Override
    public void onNext(Reply value) {
      reply = value;
    }

    @Override
    public void onError(Throwable failure) {
      completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      complete(reply);
    }
  }
}
