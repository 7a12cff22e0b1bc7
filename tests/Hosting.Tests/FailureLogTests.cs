using ClusterMonitor.Hosting.Logging;

namespace ClusterMonitor.Hosting.Tests;

public sealed class FailureLogTests
{
    private readonly List<string> _lines = [];

    [Fact]
    public void Logs_an_error_once_per_item_even_if_its_message_changes()
    {
        var log = new FailureLog(_lines.Add);

        log.Report("rule a", new OverflowException("1"));
        log.Report("rule a", new OverflowException("2"));
        log.Report("rule a", new FormatException("3"));
        log.Report("rule b", new OverflowException("4"));

        Assert.Equal("134", string.Concat(_lines.Select(line => line[^1])));
    }

    [Fact]
    public void Logs_an_unexpected_exception_without_its_message()
    {
        var log = new FailureLog(_lines.Add);

        log.ReportIfUnexpected("receiver a", new IOException("connection refused"));
        log.ReportIfUnexpected("receiver a", Record.Exception(() => new Dictionary<string, int>()["s3cret"]));

        Assert.Contains(nameof(FailureLogTests), Assert.Single(_lines), StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", _lines[0], StringComparison.Ordinal);
    }
}
