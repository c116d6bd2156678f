package cell;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds a node's run directory in the same places as libcell. */
final class RunDirectory {
  private RunDirectory() {}

  static Path find() throws IOException {
    String given = System.getenv("CELL_RUNDIR");
    if (given != null && !given.isEmpty()) {
      return Path.of(given);
    }
    int uid = effectiveUid();
    return firstWithNode(
            candidates(Path.of("").toAbsolutePath(), System.getenv("XDG_RUNTIME_DIR"), uid), uid)
        .orElseThrow(() -> new IOException("no node is running; start one, or set CELL_RUNDIR"));
  }

  static List<Path> candidates(Path workingDirectory, String runtimeDirectory, int uid) {
    List<Path> paths = new ArrayList<>();
    for (Path folder = workingDirectory; folder != null; folder = folder.getParent()) {
      paths.add(folder.resolve("rundir"));
      paths.add(folder.resolve("rundir/node1"));
    }
    if (uid == 0) {
      paths.add(Path.of("/run/cell"));
      return paths;
    }
    if (runtimeDirectory != null && !runtimeDirectory.isEmpty()) {
      paths.add(Path.of(runtimeDirectory, "cell"));
    }
    paths.add(Path.of("/tmp/cell-" + Integer.toUnsignedString(uid)));
    paths.add(Path.of("/run/user", Integer.toUnsignedString(uid), "cell"));
    return paths;
  }

  /** Accepts only our node or root's: anybody can put a folder into /tmp and receive our calls. */
  static Optional<Path> firstWithNode(List<Path> candidates, int uid) throws IOException {
    for (Path folder : candidates) {
      if (Files.exists(folder.resolve("core.sock"))) {
        int owner = (Integer) Files.getAttribute(folder, "unix:uid");
        if (owner == uid || owner == 0) {
          return Optional.of(folder);
        }
      }
    }
    return Optional.empty();
  }

  static int effectiveUid() throws IOException {
    for (String line : Files.readAllLines(Path.of("/proc/self/status"), ISO_8859_1)) {
      if (line.startsWith("Uid:")) {
        return Integer.parseUnsignedInt(line.split("\t")[2]);
      }
    }
    throw new IOException("/proc/self/status names no user; set CELL_RUNDIR");
  }
}
