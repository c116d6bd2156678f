package app;

import app.api.@SERVICE@Server;
import cell.Server;

/** Serves until the node stops the cell. */
final class Main {
  void main() {
    new Server().add(@SERVICE@Server.bind(new Handlers())).serve();
  }
}
