package app;

import app.api.@SERVICE@Server;
import cell.Server;

/** Serves until the node stops the cell. */
public final class Main {
  private Main() {}

  public static void main(String[] args) {
    new Server().add(@SERVICE@Server.bind(new Handlers())).serve();
  }
}
