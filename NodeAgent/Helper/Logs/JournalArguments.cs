namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>Builds filter arguments for journalctl(1).</summary>
internal static class JournalArguments
{
    /// <summary>A prefix is selective enough, and PCRE2 limits the size of a compiled pattern.</summary>
    private const int MaxGrepLength = 64;

    /// <summary>
    /// Returns the field matches for units and the kernel log. The matches only reduce the output, and there are none for a wildcard or
    /// the whole journal, so callers must check the permission for each <see cref="JournalEntry"/>.
    /// </summary>
    /// <remarks>
    /// <c>--dmesg</c> is limited to the current boot. <c>--unit</c> cannot be combined with the kernel log, and it expands a wildcard once,
    /// to every unit that ever logged, including each instance of a socket-activated service.
    /// </remarks>
    public static IEnumerable<string> ForSources(IReadOnlyCollection<LogSource> sources)
    {
        if (sources.Any(s => s == LogSource.Journald || (s.IsJournal && s.HasWildcard)))
        {
            return [];
        }

        // Matches on the same field are alternatives, and "+" separates alternative groups.
        var units = sources.Where(s => s.Kind == LogSourceKind.Unit).Select(s => s.Name).ToList();
        string[][] groups =
        [
            [.. units.Select(unit => $"_SYSTEMD_UNIT={unit}")],
            units.Count == 0 ? [] : ["_PID=1", .. units.Select(unit => $"UNIT={unit}")],
            units.Count == 0 ? [] : [$"MESSAGE_ID={JournalReader.CoreDumpMessageId}", .. units.Select(unit => $"COREDUMP_UNIT={unit}")],
            [.. units.Where(unit => unit.EndsWith(".slice", StringComparison.Ordinal)).Select(unit => $"_SYSTEMD_SLICE={unit}")],
            sources.Contains(LogSource.Kernel) ? ["_TRANSPORT=kernel"] : [],
        ];
        return groups.Where(group => group.Length > 0).SelectMany(group => group.Prepend("+")).Skip(1);
    }

    /// <summary>Formats Unix microseconds for <c>--since</c> and <c>--until</c>.</summary>
    public static string FormatTime(long timeUs) =>
        string.Create(CultureInfo.InvariantCulture, $"@{timeUs / 1_000_000}.{timeUs % 1_000_000:D6}");

    /// <summary>
    /// Returns the arguments that select at least the entries in which <see cref="LogMatcher"/> finds one of the texts. journalctl matches
    /// the raw message, so an entry is also selected if the start of a text is followed by a control character, as in a color code.
    /// </summary>
    public static IEnumerable<string> ForAnyText(params string[] texts) => texts.Any(string.IsNullOrWhiteSpace)
        ? []
        : ["--case-sensitive=false", "--grep=" + string.Join('|', texts.Select(ToPattern))];

    // Leading spaces are omitted because they can be part of a tab.
    private static string ToPattern(string text) =>
        string.Concat(text.TrimStart(' ').EnumerateRunes().Take(MaxGrepLength).Select((rune, index) => ToPattern(rune, index == 0)));

    // PCRE2 rejects a character class faster than a group, so ASCII characters avoid alternatives.
    private static string ToPattern(Rune rune, bool isFirst) => rune switch
    {
        { Value: '\\' } => @"(?:\x5c|[^ -~](*ACCEPT))",
        { IsAscii: true } => isFirst ? $@"\x{rune.Value:x2}" : $@"[\x{rune.Value:x2}\x00-\x1f](?:(?<![ -~])(*ACCEPT))?",
        _ => isFirst ? $"(?:{GetVariants(rune)})" : $@"(?:{GetVariants(rune)}|[\x00-\x1f](*ACCEPT))",
    };

    // journalctl runs PCRE2 on bytes, so it ignores case only for ASCII.
    private static string GetVariants(Rune rune) =>
        string.Join('|', new[] { rune, Rune.ToLowerInvariant(rune), Rune.ToUpperInvariant(rune) }.Distinct());
}
