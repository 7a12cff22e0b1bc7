namespace ClusterMonitor.Tui.Tests.Widgets;

public sealed class NameShortenerTests
{
    [Theory]
    [InlineData("web-1", "web-1")]
    [InlineData("db-primary.fra1.example.com", "db-primary.fra1.example.com")]
    [InlineData("prod-checkout-web-02.fra1.example.com", "prod-…kout-web-02")]
    [InlineData("checkout-api-health-production-eu-west", "check…ion-eu-west")]
    public void The_end_of_the_first_part_is_kept(string name, string expected) =>
        Assert.Equal(expected, NameShortener.Shorten(name, 17, new Theme(ColorDepth.None, GlyphTier.Full)));
}
