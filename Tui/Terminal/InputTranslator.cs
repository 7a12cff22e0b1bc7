using System.Text.RegularExpressions;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>Translates the keys of other terminals to those of xterm and kitty, and removes the keys that have no equivalent.</summary>
/// <remarks>
/// Terminal.Gui 2.5.0 throws an exception for a well-formed key that it does not know, and for numbers that are out of range. It therefore
/// receives only sequences that are listed here.
/// </remarks>
/// <param name="terminalName">The value of TERM.</param>
internal sealed partial class InputTranslator(string terminalName)
{
    private const int X10MouseOffset = 32;
    private const int X10ButtonMask = 3;
    private const int X10ButtonRelease = 3;

    private static readonly Dictionary<string, string> Equivalents = new(StringComparer.Ordinal)
    {
        // Terminal.Gui would wait again for the rest of a sequence if it received a plain ESC.
        ["\e"] = "\e[27u",
        ["\e\u007f"] = "\e[127;3u",

        // Backspace of the VT220.
        ["\b"] = "\u007f",

        // Shift-Tab and F1 to F5 of the Linux console.
        ["\e\t"] = "\e[Z",
        ["\e[[A"] = "\e[11~",
        ["\e[[B"] = "\e[12~",
        ["\e[[C"] = "\e[13~",
        ["\e[[D"] = "\e[14~",
        ["\e[[E"] = "\e[15~",

        // Enter and the operators of the application keypad. The .NET console selects that mode again after a child process exits.
        ["\eOM"] = "\r",
        ["\eOj"] = "*",
        ["\eOk"] = "+",
        ["\eOl"] = ",",
        ["\eOm"] = "-",
        ["\eOn"] = ".",
        ["\eOo"] = "/",
        ["\eOX"] = "=",
    };

    /// <summary>PuTTY lays out its application keypad as the VT100 does, with PF1 to PF4 in the top row.</summary>
    private static readonly Dictionary<string, string> PuttyKeypad = new(StringComparer.Ordinal)
    {
        ["\eOP"] = "",
        ["\eOQ"] = "/",
        ["\eOR"] = "*",
        ["\eOS"] = "-",
        ["\eOl"] = "+",
    };

    private readonly bool _isPutty = terminalName.StartsWith("putty", StringComparison.Ordinal);

    /// <summary>Matches cursor keys, editing keys, F1 to F12 and SGR mouse reports.</summary>
    [GeneratedRegex("""
        ^\e(
            O[A-DFHP-S]
          | \[(1;[0-9]{1,3}(:[1-3])?)?[A-DFHP-SZ]
          | \[([1-6]|1[1-57-9]|2[0134])(;[0-9]{1,3}(:[1-3])?)?~
          | \[<[0-9]{1,3};[0-9]{1,4};[0-9]{1,4}[Mm]
        )\z
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex XtermKey { get; }

    /// <summary>Matches the responses to the queries that Terminal.Gui sends at startup.</summary>
    [GeneratedRegex("""
        ^\e(
            \[\?[0-9;]{1,100}[cu]
          | \[[468];[1-9][0-9]{0,4};[1-9][0-9]{0,4}t
          | \]1[01];rgb:[0-9A-Fa-f/]{5,14}\e\\
        )\z
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex QueryResponse { get; }

    /// <summary>Matches a key in the format of https://sw.kovidgoyal.net/kitty/keyboard-protocol/.</summary>
    [GeneratedRegex("""
        ^\e\[(?<code>[0-9]{1,7})(:(?<code>[0-9]{1,7})?){0,2}
        (;([0-9]{1,3}(:[1-3])?)?(;(?<code>[0-9]{1,7})(:(?<code>[0-9]{1,7})){0,4})?)?u\z
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex KittyKey { get; }

    /// <summary>Returns the text to pass to Terminal.Gui, which is empty if the input is ignored.</summary>
    /// <param name="input">One item from <see cref="InputSplitter"/>.</param>
    public string Translate(string input)
    {
        if ((_isPutty && PuttyKeypad.TryGetValue(input, out var equivalent)) || Equivalents.TryGetValue(input, out equivalent))
        {
            return equivalent;
        }

        if (input[0] != '\e' || input.StartsWith(InputSplitter.PasteStart, StringComparison.Ordinal))
        {
            return input;
        }

        var translated = TranslateSequence(input);
        return translated[0] != '\e' || IsSupported(translated) ? translated : "";
    }

    private static string TranslateSequence(string sequence) => sequence switch
    {
        ['\e', var letter] when char.IsAsciiLetterLower(letter) => string.Create(CultureInfo.InvariantCulture, $"\e[{(int)letter};3u"),
        ['\e', ']', .., '\a'] => $"{sequence[..^1]}\e\\",
        ['\e', '[', 'M', var button, var column, var row] => TranslateX10Mouse(button, column, row),

        // The digits of the application keypad.
        ['\e', 'O', >= 'p' and <= 'y' and var digit] => $"{(char)(digit - 'p' + '0')}",

        // The arrow keys of rxvt with Shift and with Ctrl.
        ['\e', '[', >= 'a' and <= 'd' and var arrow] => $"\e[1;2{char.ToUpperInvariant(arrow)}",
        ['\e', 'O', >= 'a' and <= 'd' and var arrow] => $"\e[1;5{char.ToUpperInvariant(arrow)}",
        ['\e', '[', .. var number, '~' or '$' or '^' or '@'] => TranslateNumberedKey(number, sequence[^1]),
        _ => sequence,
    };

    /// <summary>rxvt numbers Home and End 7 and 8, and encodes modifiers in the last byte.</summary>
    private static string TranslateNumberedKey(string number, char lastByte)
    {
        var xtermNumber = number switch { "7" => "1", "8" => "4", _ => number };
        var modifiers = lastByte switch { '$' => ";2", '^' => ";5", '@' => ";6", _ => "" };
        return $"\e[{xtermNumber}{modifiers}~";
    }

    /// <summary>Converts the mouse report of a terminal without SGR mode. A release does not name its button.</summary>
    private static string TranslateX10Mouse(char button, char column, char row)
    {
        var code = button - X10MouseOffset;
        var isRelease = (code & X10ButtonMask) == X10ButtonRelease;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"\e[<{(isRelease ? 0 : code)};{column - X10MouseOffset};{row - X10MouseOffset}{(isRelease ? 'm' : 'M')}");
    }

    private static bool IsSupported(string sequence) => XtermKey.IsMatch(sequence) || QueryResponse.IsMatch(sequence)
        || (KittyKey.Match(sequence) is { Success: true } key && key.Groups["code"].Captures.All(IsCodePoint));

    private static bool IsCodePoint(Capture code) => Rune.IsValid(int.Parse(code.ValueSpan, CultureInfo.InvariantCulture));
}
