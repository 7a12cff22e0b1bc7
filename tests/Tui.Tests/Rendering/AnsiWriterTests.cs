using System.Text;
using FsCheck;
using FsCheck.Fluent;
using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Tests.Rendering;

public sealed class AnsiWriterTests
{
    [Fact]
    public void The_terminal_matches_the_screen_after_any_sequence_of_frames() =>
        Check.One(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(300), Prop.ForAll(
            ArbMap.Default.ArbFor<int>(), seed => ReplayRandomFrames(seed)));

    [FactRequires("tmux")]
    public void Tmux_output_matches_the_screen()
    {
        var random = new Random(20261121);
        var screen = new Screen(64, 18);
        var writer = new AnsiWriter(ColorDepth.Xterm256, utf8: true);
        for (var frame = 0; frame < 40; frame++)
        {
            RandomScreens.DrawRandom(screen, random, portableOnly: true);
            writer.WriteFrame(screen);
        }

        Assert.Equal(screen.Dump(trimRight: true).TrimEnd('\n'), TmuxScreen.Render(writer.Bytes, 64, 18).TrimEnd('\n'));
    }

    [Fact]
    public void An_unchanged_frame_writes_no_bytes()
    {
        var screen = new Screen(20, 5);
        screen.DrawText(3, 2, "数据 x", new Style(Rgb.FromHex(0xFF0000)));
        var writer = new AnsiWriter(ColorDepth.Xterm256, utf8: true);
        Assert.True(writer.WriteFrame(screen));
        writer.Reset();

        Assert.False(writer.WriteFrame(screen));
        Assert.Equal(0, writer.Bytes.Length);
    }

    [Fact]
    public void A_single_cell_change_writes_a_minimal_synchronized_update()
    {
        var screen = new Screen(80, 24);
        screen.DrawText(0, 7, new string('x', 80), default);
        var writer = new AnsiWriter(ColorDepth.Xterm256, utf8: true);
        writer.WriteFrame(screen);
        writer.Reset();
        screen.Put(40, 7, 'y', default);
        writer.WriteFrame(screen);

        Assert.Equal("\e[?2026h\e[8;41Hy\e[?2026l", Encoding.UTF8.GetString(writer.Bytes));
    }

    [Fact]
    public void Repositions_the_cursor_after_a_wide_or_ambiguous_width_glyph()
    {
        foreach (var text in new[] { "数", "e\u0301", "❤️", "ש" })
        {
            var screen = new Screen(20, 1);
            var x = screen.DrawText(0, 0, text, default);
            screen.Put(x, 0, 'z', default);
            var writer = new AnsiWriter(ColorDepth.None, utf8: true);
            writer.WriteFrame(screen);

            Assert.Contains($"{text}\e[1;{x + 1}Hz", Encoding.UTF8.GetString(writer.Bytes));
        }
    }

    [Fact]
    public void Writes_only_ASCII_when_UTF8_is_disabled()
    {
        var screen = new Screen(30, 1);
        screen.DrawText(0, 0, "é数e\u0301●", default);
        var writer = new AnsiWriter(ColorDepth.None, utf8: false);
        writer.WriteFrame(screen);

        Assert.DoesNotContain(writer.Bytes.ToArray(), b => b >= 0x80);
    }

    [Theory]
    [InlineData(0xFF0000, 196, 1)]
    [InlineData(0x3B4261, 239, 8)]
    [InlineData(0x00FF00, 46, 2)]
    [InlineData(0xFFFFFF, 231, 15)]
    [InlineData(0x000000, 16, 0)]
    public void Maps_colors_to_the_nearest_palette_entry(int rgb, int expected256, int expected16)
    {
        Assert.Equal(expected256, Palette.ToXterm256(Rgb.FromHex((uint)rgb)));
        Assert.Equal(expected16, Palette.ToAnsi16(Rgb.FromHex((uint)rgb)));
    }

    private static void ReplayRandomFrames(int seed)
    {
        var random = new Random(seed);
        var depth = (ColorDepth)random.Next(4);
        var screen = new Screen(random.Next(1, 40), random.Next(1, 9));
        var writer = new AnsiWriter(depth, utf8: true);
        var terminal = new EmulatedTerminal(screen.Width, screen.Height);
        for (var frame = random.Next(1, 9); frame > 0; frame--)
        {
            if (random.Next(10) == 0)
            {
                screen.Resize(random.Next(1, 40), random.Next(1, 9));
                terminal = new EmulatedTerminal(screen.Width, screen.Height);
                writer.Invalidate();
            }

            RandomScreens.DrawRandom(screen, random);
            writer.Reset();
            writer.WriteFrame(screen);
            terminal.Feed(writer.Bytes);
            AssertTerminalMatches(screen, terminal, depth, seed);
        }
    }

    private static void AssertTerminalMatches(Screen screen, EmulatedTerminal terminal, ColorDepth depth, int seed)
    {
        Assert.True(screen.Dump() == terminal.GetText(), $"seed {seed}:\n{screen.Dump()}\nbecame\n{terminal.GetText()}");
        var palette = new Palette(depth);
        for (var y = 0; y < screen.Height; y++)
        {
            for (var x = 0; x < screen.Width; x++)
            {
                var (cell, actual) = (screen[x, y], terminal.GetCell(x, y));
                if (cell.Grapheme == GraphemeCache.WideGlyphContinuation)
                {
                    continue;
                }

                // The foreground color and font weight of a blank cell are not visible.
                var style = cell.Attribute!.Value;
                var (foreground, background) = (Rgb.From(style.Foreground), Rgb.From(style.Background));
                var isVisible = cell.Grapheme != " " || (style.Style & (TextStyle.Underline | TextStyle.Reverse)) != 0;
                Assert.True(
                    FormatColor(background) == actual.Background,
                    $"seed {seed}: background at {x},{y}: {FormatColor(background)} became {actual.Background}");
                Assert.True(
                    !isVisible || FormatColor(foreground) == actual.Foreground,
                    $"seed {seed}: foreground at {x},{y}: {FormatColor(foreground)} became {actual.Foreground}");
                Assert.True(
                    !isVisible || FormatAttributes(style.Style) == actual.Attributes,
                    $"seed {seed}: attributes at {x},{y}: {style.Style} became {actual.Attributes}");
            }
        }

        string FormatColor(uint color) => color == Rgb.Default || depth == ColorDepth.None ? ""
            : depth == ColorDepth.TrueColor ? $"#{color & 0xFFFFFF:x6}"
            : $"{palette.IndexOf(color)}";

        static string FormatAttributes(TextStyle attributes) => string.Join(',',
            new[] { (TextStyle.Bold, 1), (TextStyle.Faint, 2), (TextStyle.Italic, 3), (TextStyle.Underline, 4), (TextStyle.Reverse, 7) }
                .Where(a => (attributes & a.Item1) != 0)
                .Select(a => a.Item2));
    }
}
