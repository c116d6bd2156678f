/**
 * Calls cells and serves them. {@code cell generate --language java} writes typed classes on top of
 * {@link cell.Client} and {@link cell.Service}. See cell-java(7).
 */
package cell;
