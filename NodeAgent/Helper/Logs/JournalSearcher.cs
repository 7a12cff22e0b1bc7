using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>Searches the logs of units and the kernel, across boots, with a single journalctl process.</summary>
internal sealed class JournalSearcher(LogQuery query, HelperRequest request) : ILogSearcher
{
    /// <summary>journalctl evaluates every field match for each entry. Above this limit, a full scan is cheaper.</summary>
    private const int MaxMatchedSources = 4;

    private static readonly string[] UnitDirectories = ["/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"];

    public async Task SearchAsync(LogResultBuilder results, CancellationToken cancellationToken)
    {
        var existing = new List<LogSource>();
        foreach (var unit in query.RequestedUnits)
        {
            if (unit.HasWildcard || await ExistsAsync(unit, cancellationToken).ConfigureAwait(false))
            {
                existing.Add(unit);
            }
        }

        query.ReportMissing(LogSourceKind.Unit, existing, results);
        await ReadAsync(
            ["--reverse", $"--since={FormatTime(query.FromUs)}", $"--until={FormatTime(query.ToUs)}"],
            line => !query.IsInRange(line.TimeUs) || results.Add(line, isReversed: true),
            warning => results.Warn(LogWarningKinds.Incomplete, warning),
            cancellationToken).ConfigureAwait(false);
    }

    public async Task FollowAsync(LogResultBuilder results, CancellationToken cancellationToken)
    {
        string[] options = ["--follow", "--no-tail", $"--since={FormatTime(query.ToUs + 1)}"];
        var isNamespaceCreated = await JournalDirectories.RunUntilNamespaceCreatedAsync(
            request, token => ReadAsync(options, Add, onSkippedFile: null, token), cancellationToken).ConfigureAwait(false);
        var reason = isNamespaceCreated ? "a journal namespace was created" : "journalctl exited";
        results.Warn(LogWarningKinds.Incomplete, $"stopped following the journal because {reason}; restart the search");

        bool Add(LogLine line)
        {
            if (line.TimeUs > query.ToUs)
            {
                results.Add(line);
            }

            return true;
        }
    }

    private static string FormatTime(long timeUs) =>
        string.Create(CultureInfo.InvariantCulture, $"@{timeUs / 1_000_000}.{timeUs % 1_000_000:D6}");

    /// <param name="onLine">Returns false to stop reading.</param>
    private async Task ReadAsync(
        string[] options, Func<LogLine, bool> onLine, Action<string>? onSkippedFile, CancellationToken cancellationToken)
    {
        try
        {
            await ReadEntriesAsync(useGrep: true).ConfigureAwait(false);
        }
        catch (IOException e) when (JournalReader.IsGrepUnsupported(e))
        {
            await ReadEntriesAsync(useGrep: false).ConfigureAwait(false);
        }

        async Task ReadEntriesAsync(bool useGrep)
        {
            var text = useGrep ? query.Text : "";
            var useMatches = text.Length == 0 || query.Sources.Count(source => source.IsJournal) <= MaxMatchedSources;
            string[] arguments =
                [.. options, .. JournalArguments.ForText(text), .. JournalArguments.ForSources(useMatches ? query.Sources : [])];
            await foreach (var entry in JournalReader.ReadAsync(request.Root, arguments, onSkippedFile, cancellationToken)
                .ConfigureAwait(false))
            {
                if ((useGrep || query.Matcher.IsMatch(entry.Message))
                    && entry.Sources.FirstOrDefault(query.Includes) is { } source
                    && !onLine(query.CreateLine(entry.TimeUs, source, entry.Message)))
                {
                    return;
                }
            }
        }
    }

    /// <summary>Runs the cheapest checks first. An unloaded template instance or transient unit exists only in the journal.</summary>
    private async ValueTask<bool> ExistsAsync(LogSource unit, CancellationToken cancellationToken) =>
        request.Permissions.LogSources.Contains(unit)
        || (!unit.Name.Contains('/', StringComparison.Ordinal) && UnitDirectories.Any(d => File.Exists($"{request.Root}{d}/{unit.Name}")))
        || await JournalReader.HasEntriesAsync(request.Root, unit, cancellationToken).ConfigureAwait(false)
        || (SystemctlClient.IsInstalled(request)
            && (await new SystemctlClient(request with { CancellationToken = cancellationToken })
                .FindUnitsAsync([unit.Name], loadedOnly: true).ConfigureAwait(false)).Contains(unit.Name));
}
