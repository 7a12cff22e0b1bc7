namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>Reads the latest lines of a unit's log for the log action, in the <c>short-iso</c> format of journalctl(1).</summary>
internal static class UnitLogReader
{
    public static async Task ReadAsync(HelperRequest request, string name, int count, bool follow, Func<string, Task> writeLine)
    {
        var unit = new LogSource(LogSourceKind.Unit, name);
        string[] followOption = follow ? ["--follow"] : [];
        if (ContainerOutputPolicy.IncludesAll(request.Permissions, unit))
        {
            var journalctl = SystemTool.Find(request.Root, "journalctl") ?? throw new IOException("journalctl not found on this node");
            var namespaces = JournalDirectories.GetNamespaceArguments(request.Root);
            await journalctl.RunStreamingAsync(
                ["--no-pager", "--quiet", "--output=short-iso", $"--lines={count}", $"--unit={name}", .. namespaces, .. followOption],
                writeLine,
                request.CancellationToken).ConfigureAwait(false);
            return;
        }

        if (await ContainerOutputPolicy.IsWithheldAsync(request, unit, request.CancellationToken).ConfigureAwait(false))
        {
            await writeLine($"({ContainerOutputPolicy.WithheldWarning})").ConfigureAwait(false);
        }

        // journalctl cannot exclude entries. Find the first entry in a separate pass, so that the entries do not have to be buffered.
        var nowUs = LogTimestamp.ToMicroseconds(request.Time.GetUtcNow());
        var first = await ReadEntries(["--reverse"]).Take(count).LastOrDefaultAsync(request.CancellationToken).ConfigureAwait(false);
        var start = first is null ? $"--since={JournalArguments.FormatTime(nowUs)}" : $"--cursor={first.Cursor}";
        await foreach (var entry in ReadEntries([start, "--no-tail", .. followOption]).ConfigureAwait(false))
        {
            var time = TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(entry.TimeUs / 1000), request.Time.LocalTimeZone);
            using var text = new StringReader(
                string.Create(CultureInfo.InvariantCulture, $"{time:s}{time:zzz} {entry.Sender}: {entry.Message}"));
            await foreach (var line in OutputLineReader.ReadAsync(text, request.CancellationToken).ConfigureAwait(false))
            {
                await writeLine(line).ConfigureAwait(false);
            }
        }

        IAsyncEnumerable<JournalEntry> ReadEntries(string[] options) => JournalReader
            .ReadAsync(request, [.. options, .. JournalArguments.ForSources([unit])], onSkippedFile: null, request.CancellationToken)
            .Where(entry => entry.Sources.Contains(unit));
    }
}
