namespace Hocon.Tests;

public sealed class HiddenLoginTests
{
    [Theory]
    [InlineData("url is \"https://ann:s3cret@example.org/hook\"", "url is \"https://***@example.org/hook\"")]
    [InlineData("https://ann:s3/c@ret@example.org", "https://***@example.org")]
    [InlineData("postgres://me@server:it's@db/m", "postgres://***@db/m")]
    [InlineData("postgres://db/m?password=s3cret&user=me", "postgres://db/m?password=***&user=me")]
    [InlineData("Host=db;Password=s3cret;Port=1 password='a b'", "Host=db;Password=***;Port=1 password=***")]
    [InlineData("https://t0ken@example.org", "https://***@example.org")]
    [InlineData("server is \"ann:s3cret@mx.example.org\"", "server is \"***@mx.example.org\"")]
    [InlineData("the proxy 'http://ann:s3cret@10.0.0.1:3128/' said 407", "the proxy 'http://***@10.0.0.1:3128/' said 407")]
    [InlineData("akka.ssl.tcp://clustermonitor@10.0.0.1:4053 is gone", "akka.ssl.tcp://clustermonitor@10.0.0.1:4053 is gone")]
    [InlineData(
        "to is \"ops@example.org\"; at 20:15 from https://example.org:8065/a",
        "to is \"ops@example.org\"; at 20:15 from https://example.org:8065/a")]
    public void Redacts_credentials_and_leaves_other_text_unchanged(string text, string expected) =>
        Assert.Equal(expected, HiddenLogin.In(text));

    /// <summary>With quadratic backtracking, this input takes minutes instead of milliseconds.</summary>
    [Fact]
    public async Task Redacts_a_long_value_in_linear_time()
    {
        var text = "@" + string.Concat(Enumerable.Repeat("//a:", 500_000));
        Assert.Equal(text, await Task.Run(() => HiddenLogin.In(text)).WaitAsync(TimeSpan.FromSeconds(60)));
    }
}
