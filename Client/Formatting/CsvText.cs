namespace ClusterMonitor.Client.Formatting;

internal static class CsvText
{
    /// <summary>Marks a file as UTF-8, which Excel does not detect otherwise.</summary>
    public const string ByteOrderMark = "\uFEFF";

    /// <summary>Quotes a field (RFC 4180). Text that starts like a formula gets an apostrophe to prevent CSV injection (OWASP).</summary>
    public static string Escape(string text)
    {
        var escaped = text is ['=' or '+' or '-' or '@' or '\t' or '\r' or '\n' or '＝' or '＋' or '－' or '＠', ..] ? "'" + text : text;
        return escaped.AsSpan().IndexOfAny(";,\"\r\n\t") >= 0 ? $"\"{escaped.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : escaped;
    }
}
