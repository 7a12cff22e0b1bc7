using System.Globalization;
using System.Text;

namespace ClusterMonitor.Tui.Tests.Rendering;

/// <summary>
/// A minimal terminal emulator for verifying ANSI output. It supports cursor movement, erasing, colors and printing, shares no state with
/// the writer, and throws on unsupported sequences.
/// </summary>
internal sealed class EmulatedTerminal
{
    private readonly TerminalCell[] _cells;
    private int _x;
    private int _y;
    private string _foreground = "";
    private string _background = "";
    private SortedSet<int> _attributes = [];

    public EmulatedTerminal(int width, int height)
    {
        (Width, Height) = (width, height);
        _cells = new TerminalCell[width * height];
        Array.Fill(_cells, TerminalCell.Empty);
    }

    public int Width { get; }

    public int Height { get; }

    public TerminalCell GetCell(int x, int y) => _cells[(y * Width) + x];

    public string GetText()
    {
        var text = new StringBuilder();
        for (var y = 0; y < Height; y++)
        {
            for (var x = 0; x < Width; x++)
            {
                text.Append(GetCell(x, y).Text);
            }

            text.Append('\n');
        }

        return text.ToString();
    }

    public void Feed(ReadOnlySpan<byte> bytes)
    {
        var text = new UTF8Encoding(false, throwOnInvalidBytes: true).GetString(bytes);
        for (var i = 0; i < text.Length;)
        {
            switch (text[i])
            {
                case '\e':
                    i = ParseControlSequence(text, i);
                    break;
                case '\r':
                    _x = 0;
                    i++;
                    break;
                case '\n':
                    Assert.True(_y + 1 < Height, "a line feed at the bottom would scroll");
                    _y++;
                    i++;
                    break;
                case < ' ' or '\u007F':
                    throw new InvalidOperationException($"control character {(int)text[i]:x2} in the output");
                default:
                    var end = i;
                    while (end < text.Length && text[end] >= ' ')
                    {
                        end++;
                    }

                    Print(text.AsSpan(i, end - i));
                    i = end;
                    break;
            }
        }
    }

    private void Print(ReadOnlySpan<char> text)
    {
        while (text.Length > 0)
        {
            var length = StringInfo.GetNextTextElementLength(text);
            var cluster = text[..length];
            var columns = Hosting.Output.DisplayWidth.GetGraphemeWidth(cluster);
            Assert.True(columns is 1 or 2, $"cluster U+{(int)cluster[0]:X4} of width {columns} in the output");

            // Auto-wrap is disabled, so text past the right margin overwrites the last column.
            var x = Math.Min(_x, Width - columns);
            ClearWideGlyph(x);
            ClearWideGlyph(x + columns - 1);
            SetCell(x, cluster.ToString());
            if (columns == 2)
            {
                SetCell(x + 1, "");
            }

            _x = Math.Min(Width - 1, x + columns);
            text = text[length..];
        }
    }

    /// <summary>Overwriting either half of a wide glyph erases the other half.</summary>
    private void ClearWideGlyph(int x)
    {
        var cell = _cells[(_y * Width) + x];
        if (cell.Text.Length == 0 && x > 0)
        {
            _cells[(_y * Width) + x - 1] = _cells[(_y * Width) + x - 1] with { Text = " " };
            _cells[(_y * Width) + x] = cell with { Text = " " };
        }
        else if (x + 1 < Width && _cells[(_y * Width) + x + 1].Text.Length == 0)
        {
            _cells[(_y * Width) + x + 1] = _cells[(_y * Width) + x + 1] with { Text = " " };
        }
    }

    private void SetCell(int x, string text) =>
        _cells[(_y * Width) + x] = new TerminalCell(text, _foreground, _background, string.Join(',', _attributes));

    private int ParseControlSequence(string text, int i)
    {
        Assert.Equal('[', text[i + 1]);
        var end = i + 2;
        while (text[end] is (>= '0' and <= '?') or (>= ' ' and <= '/'))
        {
            end++;
        }

        var body = text[(i + 2)..end];
        var parameters = body
            .TrimStart('?')
            .Split(';')
            .Select(p => p.Length == 0 ? 0 : int.Parse(p, CultureInfo.InvariantCulture))
            .ToArray();
        switch (text[end])
        {
            case 'H':
                (_y, _x) = (Math.Max(1, parameters[0]) - 1, Math.Max(1, parameters.ElementAtOrDefault(1)) - 1);
                Assert.InRange(_y, 0, Height - 1);
                Assert.InRange(_x, 0, Width - 1);
                break;
            case 'C':
                _x += Math.Max(1, parameters[0]);
                Assert.InRange(_x, 0, Width - 1);
                break;
            case 'J' when parameters[0] == 2:
                Array.Fill(_cells, TerminalCell.Empty with { Background = _background });
                break;
            case 'K' when parameters[0] == 0:
                ClearWideGlyph(_x);
                for (var x = _x; x < Width; x++)
                {
                    _cells[(_y * Width) + x] = TerminalCell.Empty with { Background = _background };
                }

                break;
            case 'm':
                ApplySgr(parameters);
                break;
            case 'h' or 'l' when body == "?2026":
                break;
            default:
                throw new InvalidOperationException($"unknown sequence CSI {body}{text[end]}");
        }

        return end + 1;
    }

    private void ApplySgr(int[] parameters)
    {
        for (var i = 0; i < parameters.Length; i++)
        {
            switch (parameters[i])
            {
                case 0:
                    (_foreground, _background, _attributes) = ("", "", []);
                    break;
                case 1 or 2 or 3 or 4 or 7:
                    _attributes = [.. _attributes, parameters[i]];
                    break;
                case 38:
                    _foreground = ParseColor(parameters, ref i);
                    break;
                case 48:
                    _background = ParseColor(parameters, ref i);
                    break;
                case 39:
                    _foreground = "";
                    break;
                case 49:
                    _background = "";
                    break;
                case (>= 30 and <= 37) or (>= 90 and <= 97):
                    _foreground = $"{(parameters[i] < 90 ? parameters[i] - 30 : parameters[i] - 82)}";
                    break;
                case (>= 40 and <= 47) or (>= 100 and <= 107):
                    _background = $"{(parameters[i] < 100 ? parameters[i] - 40 : parameters[i] - 92)}";
                    break;
                default:
                    throw new InvalidOperationException($"unknown SGR parameter {parameters[i]}");
            }
        }
    }

    private static string ParseColor(int[] parameters, ref int i)
    {
        var isRgb = parameters[i + 1] == 2;
        var color = isRgb ? $"#{parameters[i + 2]:x2}{parameters[i + 3]:x2}{parameters[i + 4]:x2}" : $"{parameters[i + 2]}";
        i += isRgb ? 4 : 2;
        return color;
    }

    /// <summary>A single terminal cell. The text is empty for the right half of a wide glyph.</summary>
    public sealed record TerminalCell(string Text, string Foreground, string Background, string Attributes)
    {
        public static TerminalCell Empty { get; } = new(" ", "", "", "");
    }
}
