namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>Builds filter arguments for journalctl(1).</summary>
internal static class JournalArguments
{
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
            [.. units.Where(unit => unit.EndsWith(".slice", StringComparison.Ordinal)).Select(unit => $"_SYSTEMD_SLICE={unit}")],
            sources.Contains(LogSource.Kernel) ? ["_TRANSPORT=kernel"] : [],
        ];
        return groups.Where(group => group.Length > 0).SelectMany(group => group.Prepend("+")).Skip(1);
    }

    /// <summary>Formats Unix microseconds for <c>--since</c> and <c>--until</c>.</summary>
    public static string FormatTime(long timeUs) =>
        string.Create(CultureInfo.InvariantCulture, $"@{timeUs / 1_000_000}.{timeUs % 1_000_000:D6}");

    /// <summary>Returns the arguments that match literal text, ignoring case.</summary>
    public static IEnumerable<string> ForText(string text) => text.Length == 0 ? [] : ForAnyText(text);

    /// <summary>Returns the arguments that match any of several literal texts, ignoring case.</summary>
    public static IEnumerable<string> ForAnyText(params string[] texts) =>
        ["--case-sensitive=false", "--grep=" + string.Join('|', texts.Select(t => string.Concat(t.EnumerateRunes().Select(Escape))))];

    // journalctl runs PCRE2 on bytes, so it ignores case only for ASCII.
    private static string Escape(Rune rune) => !rune.IsAscii ? $"(?:{rune}|{Rune.ToLowerInvariant(rune)}|{Rune.ToUpperInvariant(rune)})"
        : Rune.IsLetterOrDigit(rune) ? rune.ToString()
        : $"\\x{rune.Value:x2}";
}
