using System.Text;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Client.Formatting;

/// <summary>Writes CSV (RFC 4180). Formula-like text is prefixed with an apostrophe to prevent CSV injection (OWASP).</summary>
/// <param name="useDecimalComma">
/// Whether to use a decimal comma (<c>99,95</c>) and a semicolon delimiter, as spreadsheets in many locales expect.
/// </param>
internal sealed partial class CsvWriter(bool useDecimalComma = false)
{
    /// <summary>Marks a file as UTF-8, which Excel does not detect otherwise.</summary>
    public const string ByteOrderMark = "\uFEFF";

    private readonly StringBuilder _buffer = new();
    private bool _isRowStarted;

    /// <summary>Gets the number of buffered characters.</summary>
    public int Length => _buffer.Length;

    public void WriteText(params ReadOnlySpan<string> fields)
    {
        foreach (var field in fields)
        {
            StartField();
            _buffer.Append(Escape(field));
        }
    }

    public void WriteNumber<T>(T value)
        where T : IFormattable
    {
        StartField();
        var start = _buffer.Length;
        _buffer.Append(CultureInfo.InvariantCulture, $"{value}");
        if (useDecimalComma)
        {
            _buffer.Replace('.', ',', start, _buffer.Length - start);
        }
    }

    public void EndRow()
    {
        _buffer.Append("\r\n");
        _isRowStarted = false;
    }

    public void FlushTo(TextWriter output)
    {
        output.Write(_buffer);
        _buffer.Clear();
    }

    public override string ToString() => _buffer.ToString();

    private static string Escape(string text)
    {
        if (text is ['=' or '+' or '-' or '@' or '\t' or '\r' or '\n' or '＝' or '＋' or '－' or '＠', ..] && !NumberRegex().IsMatch(text))
        {
            text = "'" + text;
        }

        return text.AsSpan().IndexOfAny(";,\"\r\n\t") >= 0 ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : text;
    }

    /// <summary>Scripts parse values and bucket bounds such as <c>-0.5</c> and <c>+Inf</c>, so these must not be changed.</summary>
    [GeneratedRegex(@"\A(-[0-9]+(\.[0-9]+)?([eE][-+]?[0-9]+)?|[-+]Inf(inity)?)\z")]
    private static partial Regex NumberRegex();

    private void StartField()
    {
        if (_isRowStarted)
        {
            _buffer.Append(useDecimalComma ? ';' : ',');
        }

        _isRowStarted = true;
    }
}
