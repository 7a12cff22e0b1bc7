using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>Searches all journal sources, across boots, with one journalctl process at a time.</summary>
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

            if (query.Includes(unit) && await ContainerOutputPolicy.IsWithheldAsync(request, unit, cancellationToken).ConfigureAwait(false))
            {
                results.Warn(LogWarningKinds.Refused, $"{unit}: {ContainerOutputPolicy.WithheldWarning}");
            }
        }

        query.ReportMissing(LogSourceKind.Unit, existing, results);
        await ReadAsync(
            reader => reader.ReadBackwardAsync(query.FromUs, query.ToUs, cancellationToken),
            results,
            line => !query.IsInRange(line.TimeUs) || results.Add(line, isReversed: true),
            warning => results.Warn(LogWarningKinds.Incomplete, warning)).ConfigureAwait(false);
    }

    public async Task FollowAsync(LogResultBuilder results, CancellationToken cancellationToken)
    {
        var isNamespaceCreated = await JournalDirectories.RunUntilNamespaceCreatedAsync(
            request,
            token => ReadAsync(r => r.ReadForwardAsync(query.ToUs + 1, cursor: "", follow: true, token), results, Add, onSkippedFile: null),
            cancellationToken).ConfigureAwait(false);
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

    /// <param name="onLine">Returns false to stop reading.</param>
    private async Task ReadAsync(
        Func<JournalRangeReader, Task> read, LogResultBuilder results, Func<LogLine, bool> onLine, Action<string>? onSkippedFile)
    {
        try
        {
            await read(CreateReader(useGrep: true)).ConfigureAwait(false);
        }
        catch (IOException e) when (JournalReader.IsGrepUnsupported(e))
        {
            await read(CreateReader(useGrep: false)).ConfigureAwait(false);
        }

        JournalRangeReader CreateReader(bool useGrep)
        {
            var text = useGrep ? query.Matcher.Text : "";
            var useMatches = text.Length == 0 || query.Sources.Count(source => source.IsJournal) <= MaxMatchedSources;
            return new JournalRangeReader(
                request,
                [.. JournalArguments.ForAnyText(text), .. JournalArguments.ForSources(useMatches ? query.Sources : [])],
                OnEntry,
                _ => results.Warn(LogWarningKinds.Incomplete, JournalRangeReader.SkippedEntryWarning))
            {
                OnSkippedFile = onSkippedFile,
            };
        }

        bool OnEntry(JournalEntry entry)
        {
            if (entry.Sources.FirstOrDefault(query.Includes) is not { } source)
            {
                return true;
            }

            if (query.Matcher.IsMatch(entry.Message))
            {
                return onLine(query.CreateLine(entry.TimeUs, source, entry.Message));
            }

            if (entry.IsTruncated)
            {
                results.ReportLongLines(source);
            }

            return true;
        }
    }

    /// <summary>Runs the cheapest checks first. An unloaded template instance or transient unit exists only in the journal.</summary>
    private async ValueTask<bool> ExistsAsync(LogSource unit, CancellationToken cancellationToken) =>
        request.Permissions.LogSources.Contains(unit)
        || (!unit.Name.Contains('/', StringComparison.Ordinal) && UnitDirectories.Any(d => File.Exists($"{request.Root}{d}/{unit.Name}")))
        || await JournalReader.HasEntriesAsync(request, unit, cancellationToken).ConfigureAwait(false)
        || (SystemctlClient.IsInstalled(request)
            && (await new SystemctlClient(request with { CancellationToken = cancellationToken })
                .FindUnitsAsync([unit.Name], loadedOnly: true).ConfigureAwait(false)).Contains(unit.Name));
}
