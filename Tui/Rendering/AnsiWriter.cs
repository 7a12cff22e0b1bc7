using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Rendering;

/// <summary>
/// Encodes the difference between the displayed frame and the next frame as a compact ANSI byte sequence. The writer performs no I/O; the
/// caller sends <see cref="Bytes"/> to the terminal in a single write.
/// </summary>
/// <remarks>
/// Terminal.Gui would send every drawn cell, whether or not it changed. This writer rewrites short gaps between changes in the current
/// style, which takes fewer bytes than moving the cursor. Colors are compared after they are reduced to the terminal's color depth. Each
/// frame is wrapped in synchronized output sequences (private mode 2026), which are ignored by terminals that do not support them.
/// </remarks>
internal sealed class AnsiWriter(ColorDepth depth, bool utf8)
{
    private const int UnknownColumn = -1;
    private const int MaxRewriteGap = 3;

    private readonly Palette _palette = new(depth);
    private byte[] _buffer = new byte[16 * 1024];
    private int _length;

    private Cell[] _previousCells = [];
    private int _previousWidth = -1;
    private int _previousHeight = -1;

    // These fields mirror the terminal's cursor position and graphic rendition.
    private int _cursorX = UnknownColumn;
    private int _cursorY;
    private uint _foreground;
    private uint _background;
    private TextStyle _attributes;

    public ColorDepth Depth => depth;

    /// <summary>The bytes to send to the terminal. Empty if nothing changed.</summary>
    public ReadOnlySpan<byte> Bytes => _buffer.AsSpan(0, _length);

    /// <summary>Discards the cached terminal contents so that the next frame is redrawn in full.</summary>
    public void Invalidate() => _previousWidth = -1;

    /// <summary>Starts the next frame with an absolute move, in case something else has moved the cursor.</summary>
    public void ForgetCursor() => _cursorX = UnknownColumn;

    public void Reset() => _length = 0;

    public void WriteRaw(ReadOnlySpan<byte> bytes)
    {
        EnsureCapacity(bytes.Length);
        bytes.CopyTo(_buffer.AsSpan(_length));
        _length += bytes.Length;
    }

    /// <summary>Appends the bytes that transform the previous frame into this one. Returns true if any bytes were appended.</summary>
    public bool WriteFrame(Screen screen)
    {
        var start = _length;
        WriteRaw("\e[?2026h"u8);
        var bodyStart = _length;
        if (_previousWidth != screen.Width || _previousHeight != screen.Height)
        {
            ClearScreen(screen);
        }

        for (var y = 0; y < screen.Height; y++)
        {
            WriteRow(screen, y, _previousCells.AsSpan(y * screen.Width, screen.Width));
        }

        if (_length == bodyStart)
        {
            _length = start;
            return false;
        }

        WriteRaw("\e[?2026l"u8);
        return true;
    }

    private void ClearScreen(Screen screen)
    {
        _previousCells = new Cell[screen.Width * screen.Height];
        _previousCells.AsSpan().Fill(new Cell(new global::Terminal.Gui.Drawing.Attribute(Color.None, Color.None), Grapheme: " "));
        _previousWidth = screen.Width;
        _previousHeight = screen.Height;
        WriteRaw("\e[0m\e[H\e[2J"u8);
        _cursorX = 0;
        _cursorY = 0;
        _foreground = Rgb.Default;
        _background = Rgb.Default;
        _attributes = TextStyle.None;
    }

    private void WriteRow(Screen screen, int y, Span<Cell> previous)
    {
        var next = screen.GetRow(y);
        var x = CellSpans.CountEqual(previous, next, 0);
        if (x >= next.Length)
        {
            return;
        }

        var blankTailStart = CellSpans.FindBlankTailStart(next);
        while (x < next.Length)
        {
            if (x >= blankTailStart && CellSpans.CountNonBlank(previous[x..]) > MaxRewriteGap)
            {
                EraseToEnd(x, y);
                break;
            }

            var unchangedCount = CellSpans.CountEqual(previous, next, x);
            if (unchangedCount > 0)
            {
                x += unchangedCount;
                if (x < next.Length && unchangedCount <= MaxRewriteGap && _cursorX == x - unchangedCount && _cursorY == y
                    && IsInCurrentStyle(next.Slice(x - unchangedCount, unchangedCount)))
                {
                    for (var i = x - unchangedCount; i < x; i++)
                    {
                        WriteGlyph(next[i].Grapheme);
                        _cursorX++;
                    }
                }

                continue;
            }

            x += WriteCell(x, y, next);
        }

        next.CopyTo(previous);
    }

    /// <summary>
    /// Writes the glyph at the given column, starting from the left half of a wide glyph, and returns the number of columns to advance.
    /// </summary>
    private int WriteCell(int x, int y, ReadOnlySpan<Cell> next)
    {
        if (next[x].Grapheme.Length == 0)
        {
            // Only the right half of a wide glyph changed, so rewrite the whole glyph.
            if (x == 0)
            {
                return 1;
            }

            x--;
            WriteCell(x, y, next);
            return 1;
        }

        var isWide = x + 1 < next.Length && next[x + 1].Grapheme.Length == 0;
        MoveCursor(x, y);
        SetGraphicRendition(next[x]);
        WriteGlyph(next[x].Grapheme);
        _cursorX += isWide ? 2 : 1;

        // Force an absolute cursor move for the next cell. Terminals differ in the width of these glyphs and in the cursor position at the
        // right edge.
        if (isWide || DisplayWidth.HasAmbiguousWidth(next[x].Grapheme) || _cursorX >= next.Length)
        {
            _cursorX = UnknownColumn;
        }

        return isWide ? 2 : 1;
    }

    private void EraseToEnd(int x, int y)
    {
        MoveCursor(x, y);
        SetGraphicRendition(Rgb.Default, Rgb.Default, TextStyle.None, isBlank: true);
        WriteRaw("\e[K"u8);
    }

    private bool IsInCurrentStyle(ReadOnlySpan<Cell> cells)
    {
        foreach (ref readonly var cell in cells)
        {
            var cellAttribute = cell.Attribute ?? default;
            if (cell.Grapheme is not [< '\u0080'] || Rgb.From(cellAttribute.Background) != _background || cellAttribute.Style != _attributes
                || (cell.Grapheme != " " && Rgb.From(cellAttribute.Foreground) != _foreground))
            {
                return false;
            }
        }

        return true;
    }

    private void MoveCursor(int x, int y)
    {
        if (_cursorX == x && _cursorY == y)
        {
            return;
        }

        if (_cursorX >= 0 && _cursorY == y && x > _cursorX)
        {
            WriteRaw("\e["u8);
            if (x - _cursorX > 1)
            {
                WriteNumber(x - _cursorX);
            }

            WriteByte((byte)'C');
        }
        else if (_cursorX >= 0 && x == 0 && y == _cursorY + 1)
        {
            WriteRaw("\r\n"u8);
        }
        else
        {
            WriteRaw("\e["u8);
            WriteNumber(y + 1);
            if (x > 0)
            {
                WriteByte((byte)';');
                WriteNumber(x + 1);
            }

            WriteByte((byte)'H');
        }

        _cursorX = x;
        _cursorY = y;
    }

    private void SetGraphicRendition(in Cell cell)
    {
        var cellAttribute = cell.Attribute ?? default;
        SetGraphicRendition(
            Rgb.From(cellAttribute.Foreground), Rgb.From(cellAttribute.Background), cellAttribute.Style, cell.Grapheme == " ");
    }

    private void SetGraphicRendition(uint foreground, uint background, TextStyle attributes, bool isBlank)
    {
        var sameForeground = depth == ColorDepth.None || IsSameColor(foreground, _foreground);
        var sameBackground = depth == ColorDepth.None || IsSameColor(background, _background);
        const TextStyle visibleOnBlanks = TextStyle.Reverse | TextStyle.Underline;
        if (isBlank && (attributes & visibleOnBlanks) == 0 && (_attributes & visibleOnBlanks) == 0)
        {
            // Foreground color and weight have no visible effect on a blank cell.
            sameForeground = true;
            attributes = _attributes;
        }

        if (sameForeground && sameBackground && attributes == _attributes)
        {
            return;
        }

        WriteRaw("\e["u8);
        var isFirstParameter = true;
        if ((_attributes & ~attributes) != 0)
        {
            WriteParameter(0);
            _foreground = Rgb.Default;
            _background = Rgb.Default;
            _attributes = TextStyle.None;
            sameForeground = depth == ColorDepth.None || foreground == Rgb.Default;
            sameBackground = depth == ColorDepth.None || background == Rgb.Default;
        }

        var added = attributes & ~_attributes;
        WriteAttribute(TextStyle.Bold, 1);
        WriteAttribute(TextStyle.Faint, 2);
        WriteAttribute(TextStyle.Italic, 3);
        WriteAttribute(TextStyle.Underline, 4);
        WriteAttribute(TextStyle.Reverse, 7);
        _attributes = attributes;
        if (!sameForeground)
        {
            WriteSeparator();
            WriteColor(foreground, 0);
            _foreground = foreground;
        }

        if (!sameBackground)
        {
            WriteSeparator();
            WriteColor(background, 10);
            _background = background;
        }

        WriteByte((byte)'m');

        void WriteAttribute(TextStyle attribute, int code)
        {
            if ((added & attribute) != 0)
            {
                WriteParameter(code);
            }
        }

        void WriteParameter(int code)
        {
            WriteSeparator();
            WriteNumber(code);
        }

        void WriteSeparator()
        {
            if (!isFirstParameter)
            {
                WriteByte((byte)';');
            }

            isFirstParameter = false;
        }
    }

    private bool IsSameColor(uint a, uint b)
    {
        if (a == b || depth == ColorDepth.TrueColor || a == Rgb.Default || b == Rgb.Default)
        {
            return a == b;
        }

        return _palette.IndexOf(a) == _palette.IndexOf(b);
    }

    /// <summary>
    /// Writes the SGR parameters for a color. <paramref name="offset"/> is 0 for the foreground and 10 for the background.
    /// </summary>
    private void WriteColor(uint color, int offset)
    {
        if (color == Rgb.Default)
        {
            WriteNumber(39 + offset);
            return;
        }

        if (depth == ColorDepth.TrueColor)
        {
            WriteNumber(38 + offset);
            WriteRaw(";2;"u8);
            WriteNumber(Rgb.Red(color));
            WriteByte((byte)';');
            WriteNumber(Rgb.Green(color));
            WriteByte((byte)';');
            WriteNumber(Rgb.Blue(color));
            return;
        }

        var index = _palette.IndexOf(color);
        if (index < 16)
        {
            WriteNumber((index < 8 ? 30 : 82) + index + offset);
            return;
        }

        WriteNumber(38 + offset);
        WriteRaw(";5;"u8);
        WriteNumber(index);
    }

    private void WriteGlyph(string grapheme)
    {
        if (grapheme is [< '\u0080' and var ascii])
        {
            WriteByte((byte)ascii);
        }
        else if (!utf8)
        {
            WriteByte((byte)'?');
        }
        else
        {
            EnsureCapacity(grapheme.Length * 3);
            _length += Encoding.UTF8.GetBytes(grapheme, _buffer.AsSpan(_length));
        }
    }

    private void WriteNumber(int value)
    {
        EnsureCapacity(11);
        value.TryFormat(_buffer.AsSpan(_length), out var written, provider: System.Globalization.CultureInfo.InvariantCulture);
        _length += written;
    }

    private void WriteByte(byte value)
    {
        EnsureCapacity(1);
        _buffer[_length++] = value;
    }

    private void EnsureCapacity(int count)
    {
        if (_length + count > _buffer.Length)
        {
            Array.Resize(ref _buffer, Math.Max(_buffer.Length * 2, _length + count));
        }
    }
}
