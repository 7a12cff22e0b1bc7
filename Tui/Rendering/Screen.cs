using System.Runtime.InteropServices;
using Terminal.Gui.Drawing;
using Terminal.Gui.Drivers;
using Attribute = Terminal.Gui.Drawing.Attribute;

namespace ClusterMonitor.Tui.Rendering;

/// <summary>
/// Draws directly into the Terminal.Gui cell buffer, with clipping. Control characters are replaced with U+FFFD, because node, process and
/// mount names are untrusted.
/// </summary>
/// <remarks>
/// The Terminal.Gui text API is not used because it takes about one microsecond and allocates about 1 KB per cell. A frame has thousands of
/// cells.
/// </remarks>
internal sealed class Screen
{
    private const char ZeroWidthJoiner = '\u200D';

    private readonly IOutputBuffer _buffer;
    private Cell[,] _cells = new Cell[0, 0];

    public Screen(int width, int height)
        : this(new OutputBufferImpl()) => Resize(width, height);

    public Screen(IOutputBuffer buffer)
    {
        _buffer = buffer;
        Refresh();
    }

    public int Width => _cells.GetLength(1);
    public int Height => _cells.GetLength(0);
    public IOutputBuffer Buffer => _buffer;

    /// <summary>The character appended to truncated text.</summary>
    public char Ellipsis { get; set; } = '…';

    /// <summary>The row in which panel titles are labeled as live, or null if no label is needed.</summary>
    public int? LiveTitleRow { get; set; }

    public Cell this[int x, int y] => _cells[y, x];

    public Span<Cell> GetRow(int y) => Width == 0 ? [] : MemoryMarshal.CreateSpan(ref _cells[y, 0], Width);

    /// <summary>Reloads the cell array, which the buffer replaces when it is resized.</summary>
    public void Refresh() => _cells = _buffer.Contents ?? new Cell[0, 0];

    public void Resize(int width, int height)
    {
        _buffer.SetSize(Math.Max(0, width), Math.Max(0, height));
        Refresh();
        Clear();
    }

    public void Clear()
    {
        for (var y = 0; y < Height; y++)
        {
            GetRow(y).Fill(CreateBlankCell(Rgb.Default, TextStyle.None));
        }
    }

    public void Fill(Rect area, uint background = Rgb.Default, TextStyle attributes = TextStyle.None)
    {
        var left = Math.Clamp(area.X, 0, Width);
        var right = Math.Clamp(area.Right, left, Width);
        for (var y = Math.Max(0, area.Y); y < Math.Min(area.Bottom, Height) && left < right; y++)
        {
            ClearSplitWideGlyph(left, y);
            ClearSplitWideGlyph(right, y);
            GetRow(y)[left..right].Fill(CreateBlankCell(background, attributes));
        }
    }

    /// <summary>Changes the color of the text that has been drawn in an area.</summary>
    public void SetForeground(Rect area, uint color)
    {
        for (var y = Math.Max(0, area.Y); y < Math.Min(area.Bottom, Height); y++)
        {
            for (var x = Math.Max(0, area.X); x < Math.Min(area.Right, Width); x++)
            {
                ref var cell = ref _cells[y, x];
                cell.Attribute = (cell.Attribute ?? default) with { Foreground = Rgb.ToGuiColor(color) };
            }
        }
    }

    public void ReplaceDefaultColors(uint foreground, uint background)
    {
        for (var y = 0; y < Height; y++)
        {
            foreach (ref var cell in GetRow(y))
            {
                var attribute = cell.Attribute ?? default;
                cell.Attribute = new Attribute(
                    Rgb.From(attribute.Foreground) == Rgb.Default ? Rgb.ToGuiColor(foreground) : attribute.Foreground,
                    Rgb.From(attribute.Background) == Rgb.Default ? Rgb.ToGuiColor(background) : attribute.Background,
                    attribute.Style);
            }
        }
    }

    public void Put(int x, int y, uint glyph, Style style) => Put(x, y, GraphemeCache.Intern(glyph), style);

    /// <summary>Draws text in at most <paramref name="maxColumns"/> columns and returns the next column.</summary>
    public int DrawText(int x, int y, ReadOnlySpan<char> text, Style style, int maxColumns = int.MaxValue)
    {
        var end = (int)Math.Min(Width, (long)x + Math.Max(0, maxColumns));
        for (var i = 0; i < text.Length;)
        {
            if (Hosting.Output.DisplayWidth.IsSimpleAscii(text, i))
            {
                if (x >= end)
                {
                    return x;
                }

                Put(x++, y, text[i] < 0x20 ? GraphemeCache.Replacement : GraphemeCache.Intern(text[i]), style);
                i++;
                continue;
            }

            var length = StringInfo.GetNextTextElementLength(text[i..]);
            var cluster = text.Slice(i, length);
            i += length;
            var columns = Hosting.Output.DisplayWidth.GetGraphemeWidth(cluster);
            if (columns == 0)
            {
                continue;
            }

            if (x + Math.Max(1, columns) > end)
            {
                return x;
            }

            PutCluster(x, y, cluster, columns, style);
            x += Math.Max(1, columns);
        }

        return x;
    }

    /// <summary>Draws text in a field of exactly <paramref name="columns"/> columns, truncating it with an ellipsis if necessary.</summary>
    public int DrawField(int x, int y, ReadOnlySpan<char> text, int columns, Style style)
    {
        if (columns <= 0)
        {
            return x;
        }

        if (Hosting.Output.DisplayWidth.GetTextWidth(text) <= columns)
        {
            DrawText(x, y, text, style, columns);
            return x + columns;
        }

        var end = DrawText(x, y, text, style, columns - 1);
        Put(end, y, Ellipsis, style);
        return x + columns;
    }

    /// <summary>Draws right-aligned text that ends just before column <paramref name="right"/>.</summary>
    public void DrawTextRight(int right, int y, ReadOnlySpan<char> text, Style style) =>
        DrawText(right - Hosting.Output.DisplayWidth.GetTextWidth(text), y, text, style);

    public string Dump(bool trimRight = false)
    {
        var result = new StringBuilder();
        var line = new StringBuilder();
        for (var y = 0; y < Height; y++)
        {
            line.Clear();
            foreach (var cell in GetRow(y))
            {
                line.Append(cell.Grapheme);
            }

            result.Append(trimRight ? line.ToString().TrimEnd(' ') : line).Append('\n');
        }

        return result.ToString();
    }

    private static Cell CreateBlankCell(uint background, TextStyle attributes) =>
        new(new Attribute(Rgb.ToGuiColor(Rgb.Default), Rgb.ToGuiColor(background), attributes), IsDirty: true, " ");

    private void Put(int x, int y, string grapheme, Style style)
    {
        if ((uint)x >= (uint)Width || (uint)y >= (uint)Height)
        {
            return;
        }

        ClearSplitWideGlyph(x, y);
        ClearSplitWideGlyph(x + 1, y);
        ref var cell = ref _cells[y, x];
        var background = style.Background == Rgb.Default ? (cell.Attribute ?? default).Background : Rgb.ToGuiColor(style.Background);
        cell = new Cell(new Attribute(Rgb.ToGuiColor(style.Foreground), background, style.Attributes), IsDirty: true, grapheme);
    }

    private void PutCluster(int x, int y, ReadOnlySpan<char> cluster, int columns, Style style)
    {
        // The kernel cuts a process name after 15 bytes, even inside an emoji. tmux would join the next cell to a trailing joiner.
        cluster = cluster.TrimEnd(ZeroWidthJoiner);
        Rune.DecodeFromUtf16(cluster, out _, out var charsConsumed);
        var grapheme = columns < 0 || !IsPrintable(cluster[charsConsumed..]) ? GraphemeCache.Replacement : GraphemeCache.Intern(cluster);

        // Skip grapheme clusters that start before the left edge of the screen.
        if (x < 0)
        {
            return;
        }

        Put(x, y, grapheme, style);
        if (columns == 2)
        {
            Put(x + 1, y, grapheme == GraphemeCache.Replacement ? " " : GraphemeCache.WideGlyphContinuation, style);
        }
    }

    private static bool IsPrintable(ReadOnlySpan<char> rest)
    {
        foreach (var rune in rest.EnumerateRunes())
        {
            // Allow tag characters, which are used in regional flags. They are format characters but are safe inside a grapheme cluster.
            if (Hosting.Output.DisplayWidth.GetRuneWidth(rune) < 0 && rune.Value is not (>= 0xE0020 and <= 0xE007F))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Blanks both halves of a wide glyph that spans the left edge of the given column.</summary>
    private void ClearSplitWideGlyph(int x, int y)
    {
        if (x > 0 && x < Width && _cells[y, x].Grapheme.Length == 0)
        {
            _cells[y, x] = new Cell(_cells[y, x].Attribute, IsDirty: true, " ");
            _cells[y, x - 1] = new Cell(_cells[y, x - 1].Attribute, IsDirty: true, " ");
        }
    }
}
