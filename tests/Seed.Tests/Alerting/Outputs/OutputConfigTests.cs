using ClusterMonitor.Seed.Alerting.Outputs;

namespace ClusterMonitor.Seed.Tests.Alerting.Outputs;

public sealed class OutputConfigTests : DataFolderTestBase
{
    private static readonly ChannelDependencies Dependencies = new(TimeProvider.System, _ => null);

    [Fact]
    public void Parses_the_documented_examples()
    {
        var outputs = Parse("""
            bus { type = rabbitmq, server = mq.example.org, user = monitor, password = "file:/etc/clustermonitor/mq", rpc = on }
            local { type = rabbitmq, server = "localhost", tls = off, samples = off }
            metrics { type = otlp, url = "https://collector.example.org:4318", headers { Authorization = "env:OTLP_TOKEN" } }
            gone = null
            """);
        Assert.Equal(
            [
                ("bus", "RabbitMQ at mq.example.org:5671", TimeSpan.FromSeconds(10)),
                ("local", "RabbitMQ at localhost:5672", null),
                ("metrics", "OTLP endpoint at https://collector.example.org:4318", TimeSpan.FromSeconds(10)),
            ],
            outputs.Select(o => (o.Name, o.Destination.Description, o.Destination.SampleInterval)));
    }

    [Theory]
    [InlineData("bus = 5", "monitor.seed.outputs.bus must be an object, not a number")]
    [InlineData("bus { type = rabitmq }", "did you mean rabbitmq?")]
    [InlineData("bus { type = rabbitmq }", "missing key \"monitor.seed.outputs.bus.server\"")]
    [InlineData(
        "bus { type = rabbitmq, server = x, user = y }",
        "monitor.seed.outputs.bus: missing key \"password\", which must be a secret reference (env:NAME")]
    [InlineData(
        "bus { type = rabbitmq, server = x, user = y, password = hunter2 }",
        "bus.password must be a secret reference (env:NAME or file:/PATH)")]
    [InlineData(
        "bus { type = rabbitmq, server = x, sampels = 1s }", "unknown key \"monitor.seed.outputs.bus.sampels\"; did you mean samples?")]
    [InlineData("bus { type = rabbitmq, server = x, samples = 5 }", "must include a unit, such as 5s")]
    [InlineData(
        "m { type = otlp, url = \"mq:4318\" }", "must be an http:// or https:// URL without credentials, such as https://example.org/hook")]
    [InlineData("m { type = otlp, url = \"http://x\", samples = off }", "must be an interval such as 10s")]
    [InlineData("m { type = otlp, url = \"http://x\", headers { \"a b\" = c } }", "contains an invalid HTTP header name; give")]
    [InlineData("m { type = otlp, url = \"http://x\", headers.a = \"<secret>\" }", "m.headers.a is the placeholder <secret>")]
    public void Reports_the_position_and_cause_of_invalid_config(string text, string expectedMessage)
    {
        var error = Assert.Throws<UserError>(() => Parse(text));
        Assert.Equal(ExitCodes.Usage, error.ExitCode);
        Assert.Contains("seed.conf:2:", error.Message, StringComparison.Ordinal);
        Assert.Contains(expectedMessage, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", error.Message, StringComparison.Ordinal);
    }

    private ImmutableArray<Output> Parse(string outputs)
    {
        var file = Path.Combine(Folder.Path, "seed.conf");
        File.WriteAllText(file, $"monitor.seed.outputs {{\n{outputs}\n}}");
        var environment = new Dictionary<string, string> { ["MONITOR_CONFIG"] = file };
        return Output.LoadAll(SettingsLoader.Load(environment, HoconObject.Empty), Dependencies);
    }
}
