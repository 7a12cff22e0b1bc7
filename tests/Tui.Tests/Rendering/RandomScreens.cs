using Terminal.Gui.Drawing;

namespace ClusterMonitor.Tui.Tests.Rendering;

/// <summary>Generates random screen content for differential tests.</summary>
internal static class RandomScreens
{
    private static readonly string[] AllTexts =
    [
        "x", "  ", "hello", "a b c", "│─╭╮", "▁▂▃█", "⣿⣀", "●▼", "数据", "한글", "😀", "👩‍👧", "🇩🇪", "e\u0301", "❤️", "\u001b[31m", "\r\n",
        "\u0085", "\u202Eabc", "\uD800", "\u200B", "Ω", "…",
    ];

    /// <summary>Text that has the same width in all terminals.</summary>
    private static readonly string[] PortableTexts = ["x", "  ", "hello", "a b c", "│─╭╮", "▁▂▃█", "⣿⣀", "数据", "é", "Ω", "…"];

    private static readonly uint[] Colors =
    [
        0, 0, Rgb.FromHex(0xFF0000), Rgb.FromHex(0x00FF00), Rgb.FromHex(0x7AA2F7), Rgb.FromHex(0x7AA2F6), Rgb.FromHex(0x303030),
    ];

    public static void DrawRandom(Screen screen, Random random, bool portableOnly = false)
    {
        var texts = portableOnly ? PortableTexts : AllTexts;
        if (random.Next(4) == 0)
        {
            screen.Clear();
        }

        for (var i = random.Next(1, 12); i > 0; i--)
        {
            var style = new Style(Pick(Colors), Pick(Colors), random.Next(3) == 0 ? NextStyle(random) : TextStyle.None);
            var (x, y) = (random.Next(-3, screen.Width + 3), random.Next(-2, screen.Height + 2));
            switch (random.Next(5))
            {
                case 0:
                    screen.Fill(new Rect(x, y, random.Next(8), random.Next(4)), style.Background, style.Attributes);
                    break;
                case 1:
                    screen.DrawField(x, y, Pick(texts) + Pick(texts), random.Next(9), style);
                    break;
                default:
                    screen.DrawText(x, y, Pick(texts) + Pick(texts) + Pick(texts), style);
                    break;
            }
        }

        T Pick<T>(T[] items) => items[random.Next(items.Length)];
    }

    private static TextStyle NextStyle(Random random) =>
        new[] { TextStyle.Bold, TextStyle.Faint, TextStyle.Italic, TextStyle.Underline, TextStyle.Reverse }
            .Where(_ => random.Next(2) == 0)
            .Aggregate(TextStyle.None, (a, b) => a | b);
}
