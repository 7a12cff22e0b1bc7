namespace ClusterMonitor.Seed.PromQL;

internal static class PromQLDuration
{
    /// <summary>The largest duration, which is that of Go (about 292 years).</summary>
    public const long MaxMs = long.MaxValue / 1_000_000;

    private static readonly (string Suffix, long Ms)[] Units =
        [("y", 31_536_000_000), ("w", 604_800_000), ("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)];

    /// <summary>Parses a duration such as <c>1h30m</c>. The units must be in descending order.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out long durationMs)
    {
        durationMs = 0;
        var isValid = !text.IsEmpty;
        foreach (var (suffix, unitMs) in Units)
        {
            var digits = text.IndexOfAnyExceptInRange('0', '9');
            if (digits > 0 && text[digits..].StartsWith(suffix) && !(suffix == "m" && text[digits..].StartsWith("ms")))
            {
                isValid &= long.TryParse(text[..digits], CultureInfo.InvariantCulture, out var count) && count <= MaxMs / unitMs;
                durationMs += isValid ? count * unitMs : 0;
                text = text[(digits + suffix.Length)..];
            }
        }

        return text is "0" || (isValid && text.IsEmpty && durationMs <= MaxMs);
    }
}
