using Terminal.Gui.Drivers;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>Escape sequences that override the Terminal.Gui defaults, which enable line wrapping and report all mouse motion.</summary>
internal static class TerminalModes
{
    /// <summary>
    /// Restores the modes that a shell expects, including those changed by Terminal.Gui and the .NET console. The sequence is idempotent.
    /// </summary>
    public const string ResetSequence = "\e[?2026l\e[0m\e[<u\e[?1015l\e[?1006l\e[?1003l\e[?1000l\e[?2004l\e[?7h\e[?1l\e>\e[?25h\e[?1049l";

    /// <summary>Turns off the reports of key releases and of the mouse.</summary>
    public static ReadOnlySpan<byte> StopReportsSequence => "\e[<u\e[?1003l\e[?1000l"u8;

    /// <summary>The xterm OSC 11 query for the default background color.</summary>
    public static ReadOnlySpan<byte> BackgroundQuery => "\e]11;?\e\\"u8;

    /// <summary>Returns the color in a response to <see cref="BackgroundQuery"/>, or null for any other input.</summary>
    public static uint? ParseBackgroundResponse(string input) =>
        input.StartsWith("\e]11;", StringComparison.Ordinal) && EscSeqUtils.TryParseOscColorResponse(input, out var color)
            ? color?.Argb
            : null;

    /// <summary>
    /// Returns the xterm OSC 52 sequence that copies text to the clipboard. Terminals without support ignore the sequence.
    /// </summary>
    public static byte[] GetClipboardSequence(string text) =>
        Encoding.ASCII.GetBytes($"\e]52;c;{Convert.ToBase64String(Encoding.UTF8.GetBytes(text))}\a");

    /// <summary>
    /// Returns the sequence that enables the alternate screen, bracketed paste and the numeric keypad, hides the cursor and disables line
    /// wrapping. Mouse reporting is limited to buttons and the wheel, because motion events would saturate a slow connection.
    /// </summary>
    public static ReadOnlySpan<byte> GetSetupSequence(bool enableMouse) => enableMouse
        ? "\e[?1049h\e[?25l\e[?7l\e[?2004h\e>\e[?1003l\e[?1000h\e[?1006h"u8
        : "\e[?1049h\e[?25l\e[?7l\e[?2004h\e>\e[?1003l\e[?1015l\e[?1006l"u8;
}
