namespace ClusterMonitor.Seed.Common;

/// <summary>A running seed stops because its config does not fit the other seeds. A restart would not help.</summary>
/// <param name="message">What is wrong and how to fix it.</param>
internal sealed class SeedRejected(string message) : CoordinatedShutdown.Reason
{
    public string Message => message;

    public override int ExitCode => ExitCodes.Usage;
}
