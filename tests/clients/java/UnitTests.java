import cell.ClientTest;
import cell.ServerTest;
import org.junit.runner.JUnitCore;
import org.junit.runner.notification.Failure;
import org.junit.runner.notification.RunListener;

/** Runs the runtime's JUnit tests, and prints a line for each. */
final class UnitTests extends RunListener {
  private boolean failed;

  public static void main(String[] args) {
    JUnitCore junit = new JUnitCore();
    junit.addListener(new UnitTests());
    System.exit(junit.run(ClientTest.class, ServerTest.class).wasSuccessful() ? 0 : 1);
  }

  @Override
  public void testFailure(Failure failure) {
    failed = true;
    System.out.print(failure.getTrimmedTrace());
  }

  @Override
  public void testFinished(org.junit.runner.Description test) {
    System.out.println((failed ? "not ok " : "ok ") + test);
    failed = false;
  }
}
