using System.Text;
using FsCheck;
using FsCheck.Fluent;

namespace ClusterMonitor.Tui.Tests.Rendering;

public sealed class ScreenTests
{
    [Fact]
    public void A_name_that_is_cut_inside_a_joined_emoji_does_not_end_in_a_joiner()
    {
        var screen = new Screen(8, 1);
        screen.DrawText(0, 0, "👨\u200D👩\u200D 5%", default);
        Assert.Equal("👨\u200D👩 5%\n", screen.Dump(trimRight: true));
    }

    [Fact]
    public void Control_characters_in_text_never_reach_the_terminal() =>
        Check.One(
            FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(1000),
            Prop.ForAll(ArbMap.Default.ArbFor<string>(), ArbMap.Default.ArbFor<int>(), (text, seed) =>
            {
                var random = new Random(seed);
                var fuzzed = new StringBuilder(text);
                for (var i = random.Next(8); i > 0; i--)
                {
                    // Insert characters from problematic ranges: C0 and C1 controls, bidirectional marks, surrogates, separators and
                    // combining marks.
                    int[] rangeStarts = [0, 0x7F, 0x200B, 0x202A, 0x2066, 0x2028, 0xD800, 0x300, 0xFFF9];
                    fuzzed.Insert(random.Next(fuzzed.Length + 1), (char)(rangeStarts[random.Next(rangeStarts.Length)] + random.Next(33)));
                }

                var screen = new Screen(60, 1);
                screen.DrawText(random.Next(-4, 60), 0, fuzzed.ToString(), default);
                var writer = new AnsiWriter(ColorDepth.None, utf8: true);
                writer.WriteFrame(screen);

                // The emulator throws on any control character or zero-width cluster.
                var terminal = new EmulatedTerminal(60, 1);
                terminal.Feed(writer.Bytes);
                Assert.Equal(screen.Dump(), terminal.GetText());
            }));

    [Theory]
    [InlineData("abc", 3)]
    [InlineData("数据", 4)]
    [InlineData("e\u0301", 1)]
    [InlineData("👩‍👧", 2)]
    [InlineData("🇩🇪", 2)]
    [InlineData("❤️", 2)]
    [InlineData("한", 2)]
    [InlineData("…●█⣿", 4)]
    [InlineData("a\u001bb", 3)]
    [InlineData("ﾊ", 1)]
    [InlineData("", 0)]
    public void Measures_the_display_width_of_text(string text, int columns)
    {
        Assert.Equal(columns, DisplayWidth.GetTextWidth(text));
        var screen = new Screen(20, 1);
        Assert.Equal(columns, screen.DrawText(0, 0, text, default));
    }

    [Fact]
    public void Overwriting_half_of_a_wide_glyph_clears_the_other_half()
    {
        var screen = new Screen(6, 1);
        screen.DrawText(1, 0, "数据", default);
        screen.Put(2, 0, 'x', default);
        Assert.Equal("  x据 \n", screen.Dump());
        screen.Put(3, 0, 'y', default);
        Assert.Equal("  xy  \n", screen.Dump());
    }

    [Fact]
    public void A_wide_glyph_that_does_not_fit_is_omitted()
    {
        var screen = new Screen(3, 1);
        screen.DrawText(0, 0, "ab数", default);
        Assert.Equal("ab \n", screen.Dump());
    }

    [Fact]
    public void A_field_is_truncated_with_an_ellipsis_and_padded_to_its_width()
    {
        var screen = new Screen(10, 1);
        Assert.Equal(6, screen.DrawField(0, 0, "数据中心", 6, default));
        Assert.Equal("数据…     \n", screen.Dump());
    }

    [Fact]
    public void Excessive_combining_marks_become_one_replacement_character()
    {
        var screen = new Screen(10, 1);
        screen.DrawText(0, 0, "x" + new string('\u0301', 500) + "y", default);
        Assert.Equal("\uFFFDy        \n", screen.Dump());
    }

    [Fact]
    public void Grapheme_clusters_are_interned_and_oversized_clusters_are_replaced()
    {
        Assert.Same(GraphemeCache.Intern("e\u0301"), GraphemeCache.Intern(string.Concat("e", "\u0301")));
        Assert.Equal(GraphemeCache.Replacement, GraphemeCache.Intern("z" + new string('\u0301', 100)));
    }

    [Theory]
    [InlineData("xterm-256color", "", "en_US.UTF-8", "", nameof(ColorDepth.Xterm256), nameof(GlyphTier.Full))]
    [InlineData("xterm-256color", "truecolor", "C.UTF-8", "", nameof(ColorDepth.TrueColor), nameof(GlyphTier.Full))]
    [InlineData("xterm-256color", "truecolor", "C.UTF-8", "1", nameof(ColorDepth.None), nameof(GlyphTier.Full))]
    [InlineData("xterm-256color", "", "C", "", nameof(ColorDepth.Xterm256), nameof(GlyphTier.Ascii))]
    [InlineData("linux", "", "C.UTF-8", "", nameof(ColorDepth.Ansi16), nameof(GlyphTier.Basic))]
    [InlineData("dumb", "", "C.UTF-8", "", nameof(ColorDepth.None), nameof(GlyphTier.Ascii))]
    [InlineData("", "", "", "", nameof(ColorDepth.None), nameof(GlyphTier.Ascii))]
    [InlineData("screen", "", "C.UTF-8", "", nameof(ColorDepth.Ansi16), nameof(GlyphTier.Full))]
    [InlineData("tmux-256color", "", "C.UTF-8", "", nameof(ColorDepth.Xterm256), nameof(GlyphTier.Full))]
    [InlineData("xterm-kitty", "", "C.UTF-8", "", nameof(ColorDepth.Xterm256), nameof(GlyphTier.Full))]
    public void Detects_color_depth_and_glyph_tier_from_the_environment(
        string term, string colorterm, string lang, string noColor, string depth, string tier)
    {
        var theme = Theme.Detect(name => name switch
        {
            "TERM" => term,
            "COLORTERM" => colorterm,
            "LANG" => lang,
            "NO_COLOR" => noColor,
            _ => null,
        });
        Assert.Equal((depth, tier), (theme.Depth.ToString(), theme.Tier.ToString()));
    }

    [Fact]
    public void Each_state_has_a_distinct_glyph_in_every_tier()
    {
        foreach (var tier in Enum.GetValues<GlyphTier>())
        {
            var theme = new Theme(ColorDepth.None, tier);
            var glyphs = Enum.GetValues<Messages.AvailabilityState>().Where(s => s != 0).Select(theme.GetStateGlyph).ToArray();
            Assert.Equal(glyphs.Length, glyphs.Distinct().Count());
        }
    }
}
