namespace ClusterMonitor.CommandHost;

/// <summary>Starts a command line of <c>Seed</c> or <c>Tui</c>. A request without a program stops the command with that ID.</summary>
internal sealed record HostRequest(
    int Id, string? Program = null, string[]? Arguments = null, Dictionary<string, string>? Environment = null);

/// <summary>Carries either output of a command or, as its last message, the exit code.</summary>
internal sealed record HostResponse(int Id, string? Out = null, string? Error = null, int? ExitCode = null);
