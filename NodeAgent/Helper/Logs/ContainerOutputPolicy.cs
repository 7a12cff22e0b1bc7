using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>
/// Decides whether container output in the journal is part of a unit's log. With the journald log driver, journald attributes the output to
/// the unit of the engine or of conmon.
/// </summary>
internal static class ContainerOutputPolicy
{
    public const string WithheldWarning =
        $"container output of the unit was skipped; add the container or the exact unit name to {ActionPermissions.LogConfigKey}";

    private const int SampledEntries = 100;

    private static readonly string[] ScopePrefixes = ["docker-", "nerdctl-", "libpod-", "cri-containerd-", "crio-"];

    /// <summary>The units that log on behalf of all containers of an engine or a user.</summary>
    private static readonly string[] SharedUnits =
    [
        "docker.service", "snap.docker.dockerd.service", "containerd.service", "podman.service", "podman-restart.service",
        "user@*.service", "*.slice",
    ];

    public static bool IsContainerScope(string unit) => unit.EndsWith(".scope", StringComparison.Ordinal)
        && Array.Exists(ScopePrefixes, prefix => unit.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Returns true if the log of a unit, such as a Quadlet service, includes the output of a container that it runs.</summary>
    public static bool Includes(ActionPermissions permissions, LogSource unit, string container) => !IsShared(unit)
        && (permissions.LogSources.Contains(unit) || permissions.IsLogAllowed(new LogSource(LogSourceKind.Container, container)));

    /// <summary>Only the pattern <c>container:*</c> matches an empty name.</summary>
    public static bool IncludesAll(ActionPermissions permissions, LogSource unit) => Includes(permissions, unit, container: "");

    /// <summary>
    /// Returns true if the latest entries of a unit include container output that is not allowed. The search text is not used, because the
    /// result would reveal whether that output contains the text.
    /// </summary>
    public static async ValueTask<bool> IsWithheldAsync(HelperRequest request, LogSource source, CancellationToken cancellationToken)
    {
        if (source.Kind != LogSourceKind.Unit || source.HasWildcard || IsShared(source) || IncludesAll(request.Permissions, source))
        {
            return false;
        }

        try
        {
            string[] arguments = [$"--lines={SampledEntries}", $"_SYSTEMD_UNIT={source.Name}"];
            return await JournalReader.ReadAsync(request, arguments, onSkippedFile: null, cancellationToken)
                .AnyAsync(entry => !entry.Sources.Contains(source), cancellationToken).ConfigureAwait(false);
        }
        catch (JournalEntryTooLargeException)
        {
            // The search or rule reports the entry when it reads it.
            return false;
        }
    }

    private static bool IsShared(LogSource unit) =>
        Array.Exists(SharedUnits, pattern => NamePattern.Matches(pattern, unit.Name));
}
