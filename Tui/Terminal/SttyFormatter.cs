using System.Buffers.Binary;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>
/// Formats a struct termios in the <c>stty -g</c> format, a colon-separated list of hexadecimal flags and control characters.
/// </summary>
internal static class SttyFormatter
{
    // On Linux, glibc and musl store four 32-bit flags, the line discipline and then 32 control characters.
    private const int LineDisciplineOffset = 16;
    private const int ControlCharacterCount = 32;

    public static string Format(ReadOnlySpan<byte> termios)
    {
        var text = new StringBuilder();
        for (var i = 0; i < 4; i++)
        {
            text.Append(CultureInfo.InvariantCulture, $"{BinaryPrimitives.ReadUInt32LittleEndian(termios[(4 * i)..]):x}:");
        }

        for (var i = 0; i < ControlCharacterCount; i++)
        {
            text.Append(
                CultureInfo.InvariantCulture, $"{termios[LineDisciplineOffset + 1 + i]:x}{(i + 1 < ControlCharacterCount ? ":" : "")}");
        }

        return text.ToString();
    }
}
