using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Helper;

internal enum ExitKind
{
    /// <summary>The state indicates that a user stopped the container.</summary>
    Stopped,

    /// <summary>The state is the same after a crash and after <c>docker stop</c>, so only events can tell them apart.</summary>
    Ambiguous,

    /// <summary>The container should be running, unless a stop request was observed.</summary>
    Failed,

    /// <summary>The engine tried to start the container, which supersedes any earlier stop request.</summary>
    StartFailed,

    /// <summary>The engine stopped an unhealthy container, which it records in the same way as a manual stop.</summary>
    StoppedByEngine,

    /// <summary>The engine lists the container but fails to inspect it.</summary>
    Unknown,
}

/// <summary>Describes why a service container is not running.</summary>
/// <param name="Reason">A clause for the alert text, such as "it exited with code 1".</param>
internal sealed record ContainerExit(ExitKind Kind, string Reason);

/// <summary>Uses the inspect response of a container that is not running to determine whether it should be running.</summary>
internal static class ContainerExitClassifier
{
    // A process that is terminated by a signal exits with 128 plus the signal number.
    public const int SigKillExitCode = 137;
    private const int SigIntExitCode = 130;
    private const int SigTermExitCode = 143;

    private const int MaxErrorLength = 220;

    /// <summary>The exit codes for SIGILL, SIGABRT, SIGBUS, SIGFPE and SIGSEGV.</summary>
    private static readonly long[] FaultExitCodes = [132, 134, 135, 136, 139];

    /// <summary>Some Podman versions store these errors when a user stops a container that is not running.</summary>
    private static readonly string[] RedundantStopErrors = ["container is stopped", "container state improper"];

    /// <summary>The first Podman version that reports <c>State.StoppedByUser</c>.</summary>
    private static readonly Version StoppedByUserVersion = new(4, 7);

    /// <summary>The first Podman version that clears <c>State.Error</c> when a later start succeeds.</summary>
    private static readonly Version ErrorResetVersion = new(5, 3);

    /// <summary>The first Podman version that keeps <c>State.StoppedByUser</c> across a reboot.</summary>
    private static readonly Version PersistentStopVersion = new(5, 8);

    private static readonly ContainerExit ManualStop = new(ExitKind.Stopped, "it was stopped");

    public static bool IsErrorCode(long exitCode) => exitCode is not (0 or SigIntExitCode or SigTermExitCode);

    public static string DescribeExit(long exitCode, bool isOomKilled) =>
        isOomKilled ? $"it was OOM-killed (exit code {exitCode})" : $"it crashed with exit code {exitCode}";

    /// <summary>Returns null if the container is not a service or exited normally.</summary>
    public static ContainerExit? ClassifyDocker(JsonElement details)
    {
        if (!IsService(details))
        {
            return null;
        }

        // Docker restarts these containers after every exit that it did not cause.
        var isAlwaysRestarted = GetRestartPolicy(details) is "always" or "unless-stopped";
        var isFailure = !isAlwaysRestarted
            && (HasUsedAllRetries(details) || IsOomKilled(details) || FaultExitCodes.Contains(GetExitCode(details)));
        return FindStartError(details) ?? FindErrorExit(details, isFailure ? ExitKind.Failed : ExitKind.Ambiguous);
    }

    /// <summary>Returns null if the container is not a service or exited normally.</summary>
    /// <param name="version">The Podman version, such as 4.3.1 or 5.0.0-dev.</param>
    public static ContainerExit? ClassifyPodman(JsonElement details, string version, DateTimeOffset bootTime)
    {
        if (!IsService(details))
        {
            return null;
        }

        var number = Version.TryParse(version.Split('-')[0], out var parsed) ? parsed : new Version();
        var startedAt = GetTime(details, "StartedAt");
        var hasRun = startedAt > DateTimeOffset.UnixEpoch;
        if ((!hasRun || number >= ErrorResetVersion) && FindStartError(details) is { } startError)
        {
            return startError;
        }

        if (WasStoppedByHealthCheck(details))
        {
            return new ContainerExit(ExitKind.StoppedByEngine, "Podman stopped it because its health check failed");
        }

        if (Find(details, "State", "StoppedByUser").ValueKind == JsonValueKind.True)
        {
            return ManualStop;
        }

        // The start time alone is not enough, because a host without a hardware clock starts containers before its time is set.
        var policy = GetRestartPolicy(details);
        if (hasRun && startedAt < bootTime && GetTime(details, "FinishedAt") < bootTime)
        {
            // Only podman-restart.service starts containers at boot, and it is disabled by default upstream.
            if (policy == "always" || (policy == "unless-stopped" && number >= PersistentStopVersion))
            {
                return new ContainerExit(ExitKind.Failed, "it was not started after the reboot; check podman-restart.service");
            }

            return FindErrorExit(details, ExitKind.Ambiguous);
        }

        if (number >= StoppedByUserVersion || HasUsedAllRetries(details))
        {
            return FindErrorExit(details, ExitKind.Failed);
        }

        // Podman omits the stop event if its cleanup process handles the exit first, so events cannot rule out a manual stop.
        return hasRun ? ManualStop : null;
    }

    /// <summary>The flag is also set if the container outlived the kill of one of its other processes.</summary>
    public static bool IsOomKilled(JsonElement details) =>
        Find(details, "State", "OOMKilled").ValueKind == JsonValueKind.True && GetExitCode(details) == SigKillExitCode;

    /// <summary>Returns the memory limit in bytes, or 0 if there is none.</summary>
    public static long GetMemoryLimit(JsonElement details) => GetInt64(Find(details, "HostConfig", "Memory"));

    private static ContainerExit? FindStartError(JsonElement details)
    {
        var error = ContainerEngineScanner.GetString(Find(details, "State"), "Error");
        if (error.Length == 0 || RedundantStopErrors.Any(suffix => error.EndsWith(suffix, StringComparison.Ordinal)))
        {
            return null;
        }

        // Both engines put the root cause last.
        var cause = error.Length > MaxErrorLength ? $"...{error[^MaxErrorLength..]}" : error;
        return new ContainerExit(ExitKind.StartFailed, $"the engine reports: {cause}");
    }

    private static ContainerExit? FindErrorExit(JsonElement details, ExitKind kind) =>
        IsErrorCode(GetExitCode(details)) ? new ContainerExit(kind, DescribeExit(GetExitCode(details), IsOomKilled(details))) : null;

    /// <summary>
    /// Determines whether a container is a long-running service. The Compose service label is ignored because containers inherit it from
    /// images built by Compose. Swarm tasks are excluded because Swarm keeps the container of a failed task after rescheduling the task on
    /// another node.
    /// </summary>
    private static bool IsService(JsonElement details) =>
        ContainerEngineScanner.GetString(Find(details, "Config", "Labels"), "com.docker.compose.oneoff") switch
        {
            "False" => true,
            "True" => false,
            _ => GetRestartPolicy(details) is "always" or "unless-stopped" or "on-failure",
        };

    private static bool WasStoppedByHealthCheck(JsonElement details) =>
        ContainerEngineScanner.GetString(Find(details, "Config"), "HealthcheckOnFailureAction") is "kill" or "stop"
        && ContainerEngineScanner.GetString(Find(details, "State", "Health"), "Status") == "unhealthy";

    private static DateTimeOffset GetTime(JsonElement details, string key) =>
        Find(details, "State", key) is { ValueKind: JsonValueKind.String } value && value.TryGetDateTimeOffset(out var time)
            ? time
            : DateTimeOffset.MinValue;

    private static bool HasUsedAllRetries(JsonElement details) =>
        GetInt64(Find(details, "HostConfig", "RestartPolicy", "MaximumRetryCount")) is > 0 and var maxRetries
        && GetInt64(Find(details, "RestartCount")) >= maxRetries;

    private static string GetRestartPolicy(JsonElement details) =>
        ContainerEngineScanner.GetString(Find(details, "HostConfig", "RestartPolicy"), "Name");

    private static long GetExitCode(JsonElement details) => GetInt64(Find(details, "State", "ExitCode"));

    private static JsonElement Find(JsonElement root, params string[] path) => path.Aggregate(
        root, (parent, key) => parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(key, out var value) ? value : default);

    private static long GetInt64(JsonElement value) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out var number) ? number : 0;
}
