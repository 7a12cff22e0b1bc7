namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class KernelTextReaderTests
{
    [Theory]
    [InlineData("1.5", 2, 150)]
    [InlineData("1", 2, 100)]
    [InlineData("-0.25", 2, -25)]
    [InlineData("3.14159", 2, 314)]
    [InlineData("99999999999999999999999999", 2, 0)]
    [InlineData("x", 2, 0)]
    [InlineData("", 2, 0)]
    public void NextDecimal_returns_the_scaled_value_or_zero_for_invalid_input(string text, int decimals, long expected) =>
        Assert.Equal(expected, new KernelTextReader(Encoding.UTF8.GetBytes(text)).ReadFixedPoint(decimals));

    [Fact]
    public void SafeName_replaces_unsafe_characters_and_truncates_long_names()
    {
        Assert.Equal("a\uFFFD[2Jb", NameSanitizer.Sanitize("a\u001b[2Jb"u8));
        Assert.Equal("日本", NameSanitizer.Sanitize("日本"u8));
        Assert.Equal("x\uFFFDy", NameSanitizer.Sanitize("x\u202ey"u8));
        Assert.Equal("\uFFFD\uFFFD", NameSanitizer.Sanitize([0xff, 0xfe]));
        Assert.Equal(200, NameSanitizer.Sanitize(new byte[5000].Select(_ => (byte)'a').ToArray()).Length);
    }
}
