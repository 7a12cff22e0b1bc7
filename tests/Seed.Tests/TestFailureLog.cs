namespace ClusterMonitor.Seed.Tests;

internal static class TestFailureLog
{
    /// <summary>Gets a log that fails the test, so that fault isolation cannot hide an exception.</summary>
    public static FailureLog Strict => new(text => Assert.Fail(text));
}
