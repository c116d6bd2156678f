package app;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import app.api.EchoRequest;
import app.api.@SERVICE@Client;
import cell.CellException;
import cell.Status;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Calls the real cell. `make test` starts it in a temporary node. */
class CellTest {
  private final EchoRequest twice = EchoRequest.newBuilder().setText("hi").setCount(2).build();

  @AutoClose private final @SERVICE@Client client = new @SERVICE@Client();

  @Test
  void repeatsTheText() {
    assertEquals("hihi", client.echo(twice).getText());
  }

  @Test
  void streamsEachRepetition() {
    try (var replies = client.echoMany(twice)) {
      assertEquals("hi", replies.receive().getText());
      assertEquals("hi", replies.receive().getText());
      assertNull(replies.receive());
    }
  }

  @Test
  void refusesAnEmptyText() {
    var e = assertThrows(CellException.class, () -> client.echo(EchoRequest.getDefaultInstance()));
    assertEquals(Status.INVALID_ARGUMENT, e.status());
  }
}
