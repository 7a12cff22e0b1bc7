namespace ClusterMonitor.Seed.PromQL.Syntax;

/// <summary>Reads the tokens of an expression. Each method skips the white space and comments that follow its token.</summary>
internal sealed class Scanner
{
    private readonly string _text;

    public Scanner(string text)
    {
        _text = text;
        Advance(0);
    }

    public int Position { get; private set; }

    /// <summary>Gets the next character, or NUL at the end of the text.</summary>
    public char Current => IsAtEnd ? '\0' : _text[Position];

    public bool IsAtEnd => Position == _text.Length;

    public bool IsAtString => Current is '"' or '\'' or '`';

    public bool IsAtNumber => Rest is [>= '0' and <= '9', ..] or ['.', >= '0' and <= '9', ..];

    private ReadOnlySpan<char> Rest => _text.AsSpan(Position);

    public static PromQLException CreateError(int position, string message) => new(QueryErrorKind.BadData, message, position);

    public PromQLException CreateUnexpectedError(string expected)
    {
        Rune.DecodeFromUtf16(Rest, out var character, out _);
        var token = PeekName() is { Length: > 0 and < 64 } name ? name : character.ToString();
        return CreateError(Position, $"unexpected {(IsAtEnd ? "end of input" : LabelSet.Quote(token))}; expected {expected}");
    }

    public bool IsAt(string symbol) => Rest.StartsWith(symbol);

    public bool TryRead(string symbol) => IsAt(symbol) && Advance(symbol.Length);

    public void Read(string symbol, string? expected = null)
    {
        if (!TryRead(symbol))
        {
            throw CreateUnexpectedError(expected ?? $"\"{symbol}\"");
        }
    }

    /// <summary>Returns whether the next token is a keyword. Keywords are case-insensitive.</summary>
    public bool IsAtKeyword(string keyword) => Rest.StartsWith(keyword, StringComparison.OrdinalIgnoreCase)
        && (Rest.Length == keyword.Length || !IsNameCharacter(Rest[keyword.Length]));

    public bool TryReadKeyword(string keyword) => IsAtKeyword(keyword) && Advance(keyword.Length);

    /// <summary>Reads a metric, label or function name. Returns an empty string if the next token is not a name.</summary>
    public string ReadName()
    {
        var name = PeekName();
        Advance(name.Length);
        return name;
    }

    /// <summary>Reads a number, or a duration as a number of seconds.</summary>
    public double ReadNumber()
    {
        var length = 0;
        var isHex = Rest.StartsWith("0x", StringComparison.OrdinalIgnoreCase);
        while (length < Rest.Length && (char.IsAsciiLetterOrDigit(Rest[length]) || Rest[length] is '.' or '_'
            || (Rest[length] is '+' or '-' && !isHex && Rest[length - 1] is 'e' or 'E')))
        {
            length++;
        }

        var token = Rest[..length].ToString();
        var digits = token.Replace("_", "", StringComparison.Ordinal);
        var value = isHex && ulong.TryParse(digits.AsSpan(2), NumberStyles.AllowHexSpecifier, null, out var hex) ? hex
            : digits is ['0', _, ..] and { Length: < 22 } && digits.All(c => c is >= '0' and <= '7') ? Convert.ToInt64(digits, 8)
            : double.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number) ? number
            : PromQLDuration.TryParse(token, out var durationMs) ? durationMs / 1000.0
            : throw CreateError(Position, "invalid number or duration; use a value such as 0.5, 1e6 or 1h30m");
        Advance(length);
        return value;
    }

    /// <summary>Reads a string with the escape sequences of Go. A string in backticks has none.</summary>
    public string ReadString()
    {
        var quote = Current;
        var bytes = new List<byte>();
        for (var i = Position + 1; i < _text.Length && (_text[i] != '\n' || quote == '`');)
        {
            if (_text[i] == quote)
            {
                Advance(i + 1 - Position);
                return Encoding.UTF8.GetString([.. bytes]);
            }

            var length = quote == '`' ? _text.AsSpan(i).IndexOf(quote) : _text.AsSpan(i).IndexOfAny(quote, '\\', '\n');
            if (length < 0)
            {
                length = _text.Length - i;
            }

            bytes.AddRange(Encoding.UTF8.GetBytes(_text, i, length));
            i += length > 0 ? length : ReadEscape(i, quote, bytes);
        }

        throw CreateError(Position, "unterminated string");
    }

    private static bool IsNameCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is '_' or ':';

    /// <summary>Appends the UTF-8 bytes of an escape sequence and returns its length.</summary>
    private int ReadEscape(int start, char quote, List<byte> bytes)
    {
        var kind = start + 1 < _text.Length ? _text[start + 1] : '\0';
        if ($"abfnrtv\\{quote}".IndexOf(kind, StringComparison.Ordinal) is >= 0 and var index)
        {
            bytes.Add((byte)$"\a\b\f\n\r\t\v\\{quote}"[index]);
            return 2;
        }

        var isOctal = kind is >= '0' and <= '3';
        var length = kind switch { 'x' => 4, 'u' => 6, 'U' => 10, _ => isOctal ? 4 : 0 };
        var digits = length > 0 && start + length <= _text.Length ? _text[(start + (isOctal ? 1 : 2))..(start + length)] : "";
        if (digits.Length == 0 || !digits.All(c => isOctal ? c is >= '0' and <= '7' : char.IsAsciiHexDigit(c))
            || Convert.ToInt32(digits, isOctal ? 8 : 16) is var code && !Rune.IsValid(code))
        {
            throw CreateError(start, "invalid escape sequence; write a backslash as \\\\, or use backticks as quotes");
        }

        bytes.AddRange(length == 4 ? [(byte)code] : Encoding.UTF8.GetBytes(char.ConvertFromUtf32(code)));
        return length;
    }

    private string PeekName()
    {
        var length = 0;
        while (length < Rest.Length && IsNameCharacter(Rest[length]) && !IsAtNumber)
        {
            length++;
        }

        return Rest[..length].ToString();
    }

    private bool Advance(int length)
    {
        Position += length;
        while (Current is ' ' or '\t' or '\r' or '\n' or '#')
        {
            Position += Current != '#' ? 1 : Rest.IndexOf('\n') is >= 0 and var end ? end : Rest.Length;
        }

        return true;
    }
}
