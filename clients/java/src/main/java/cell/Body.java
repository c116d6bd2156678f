package cell;

/** A whole body. Its message begins at {@code start}, after the metadata block if there is one. */
record Body(byte[] bytes, int start) {
  int size() {
    return bytes.length;
  }
}
