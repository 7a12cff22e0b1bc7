using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using Terminal.Gui.Drawing;
using static ClusterMonitor.Tui.Terminal.Kernel32;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>Writes frames with 16 colors to a Windows console that does not process escape sequences.</summary>
[SupportedOSPlatform("windows")]
internal sealed class ConsoleCellWriter(bool isMonochrome) : IDisposable
{
    private readonly SafeFileHandle _console = OpenActiveScreenBuffer();
    private readonly Palette _palette = new(ColorDepth.Ansi16);
    private readonly int _defaultForeground = (int)Console.ForegroundColor;
    private readonly int _defaultBackground = (int)Console.BackgroundColor;
    private CharInfo[][] _displayedRows = [];

    public void Invalidate() => _displayedRows = [];

    public unsafe void WriteFrame(Screen screen)
    {
        if (_displayedRows.Length != screen.Height)
        {
            _displayedRows = new CharInfo[screen.Height][];
        }

        for (short y = 0; y < screen.Height; y++)
        {
            var row = ConvertRow(screen.GetRow(y));
            if (row.AsSpan().SequenceEqual(_displayedRows[y]))
            {
                continue;
            }

            _displayedRows[y] = row;
            var region = new SmallRect(0, y, (short)(row.Length - 1), y);
            fixed (CharInfo* cells = row)
            {
                // The call fails only for a row that a resize has removed, and a new frame follows the resize.
                _ = WriteConsoleOutput(_console, cells, new Coord((short)row.Length, 1), default, &region);
            }
        }
    }

    public void Dispose() => _console.Dispose();

    private CharInfo[] ConvertRow(ReadOnlySpan<Cell> cells)
    {
        var row = new CharInfo[cells.Length];
        for (var x = 0; x < cells.Length; x++)
        {
            var attributes = GetAttributes(cells[x]);
            if (cells[x].Grapheme is [var character, ..])
            {
                // A cell holds one UTF-16 code unit.
                row[x] = new CharInfo(char.IsSurrogate(character) ? '?' : character, attributes);
            }
            else if (x > 0 && row[x - 1].Character != '?')
            {
                row[x] = new CharInfo(row[x - 1].Character, (ushort)(attributes | TrailingCell));
                row[x - 1] = new CharInfo(row[x].Character, (ushort)(attributes | LeadingCell));
            }
            else
            {
                row[x] = new CharInfo(' ', attributes);
            }
        }

        return row;
    }

    private ushort GetAttributes(in Cell cell)
    {
        var attribute = cell.Attribute ?? default;
        var foreground = GetColor(attribute.Foreground) ?? _defaultForeground;
        var background = GetColor(attribute.Background) ?? _defaultBackground;
        return (ushort)(attribute.Style.HasFlag(TextStyle.Reverse) ? (foreground << 4) | background : (background << 4) | foreground);
    }

    /// <summary>Returns the console's color number, in which the bits for red and blue are swapped relative to ANSI.</summary>
    private int? GetColor(Color color)
    {
        if (isMonochrome || Rgb.From(color) == Rgb.Default)
        {
            return null;
        }

        var ansi = _palette.IndexOf(Rgb.From(color));
        return (ansi & 0b1010) | ((ansi & 0b0001) << 2) | ((ansi & 0b0100) >> 2);
    }
}
