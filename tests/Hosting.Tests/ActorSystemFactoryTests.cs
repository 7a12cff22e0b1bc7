using System.Collections.Concurrent;
using ClusterMonitor.Messages;

namespace ClusterMonitor.Hosting.Tests;

public sealed class ActorSystemFactoryTests
{
    private static readonly Config LocalConfig = ConfigurationFactory.ParseString(
        "akka { loggers = [], stdout-loglevel = OFF, loglevel = DEBUG }");

    [Fact]
    public async Task Uses_MonitorSerializer_for_registered_types_and_rejects_other_types()
    {
        var system = ActorSystemFactory.Start(LocalConfig, null);
        try
        {
            var serializer = system.Serialization.FindSerializerFor(new NodeHello());
            Assert.IsType<MonitorSerializer>(serializer);
            var error = Assert.ThrowsAny<Exception>(() => system.Serialization
                .FindSerializerFor(new UriBuilder())
                .ToBinary(new UriBuilder()));
            Assert.Contains("System.UriBuilder is not registered in MonitorSerializer", error.Message, StringComparison.Ordinal);
            Assert.All(MonitorSerializer.Types, t => Assert.IsType<MonitorSerializer>(system.Serialization.FindSerializerForType(t)));
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Fact]
    public async Task Akka_initiated_shutdown_notifies_the_program_and_waits_for_it()
    {
        var system = ActorSystemFactory.Start(LocalConfig, null);
        var shutdownStarted = new TaskCompletionSource();
        ProgramShutdown.Get(system).ShutdownStarted.Register(shutdownStarted.SetResult);
        var shutdownTask = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.UnknownReason.Instance);
        await shutdownStarted.Task.WaitAsync(TimeSpan.FromSeconds(20));
        var echo = system.ActorOf(Props.Create(() => new EchoActor()));
        Assert.Equal("there", await echo.Ask<string>("there"));
        Assert.False(shutdownTask.IsCompleted);

        await ProgramShutdown.Get(system).RunAsync(CoordinatedShutdown.ClrExitReason.Instance);
        Assert.True(shutdownTask.IsCompletedSuccessfully);
        Assert.True(system.WhenTerminated.IsCompleted);
    }

    [Theory]
    [InlineData("info", 3)]
    [InlineData("warning", 2)]
    [InlineData("error", 1)]
    public async Task Forwards_Akka_log_events_at_or_above_the_configured_level(string level, int expectedLineCount)
    {
        var lineWriter = new LineWriter();
        using var log = CreateLog(lineWriter, level);
        var system = ActorSystemFactory.Start(LocalConfig, log);
        try
        {
            system.Log.Debug("debug");
            system.Log.Info("info {0}", "\u001b[2J");
            system.Log.Warning("warning");
            system.Log.Error(new InvalidOperationException("a\nb"), "error");
            var written = Enumerable.Range(0, expectedLineCount).Select(_ => lineWriter.ReadLine()).ToList();
            Assert.EndsWith("  error: InvalidOperationException: a\\nb", written[^1], StringComparison.Ordinal);
            Assert.Matches(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z ERROR ", written[^1]);
            Assert.Equal(expectedLineCount == 3, written[0].EndsWith("  info \\u001b[2J", StringComparison.Ordinal));
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Theory]
    [InlineData("akka://clustermonitor/user/nodes/abc", "nodes/abc")]
    [InlineData("[akka://clustermonitor/user/nodes#42]", "nodes")]
    [InlineData("akka.ssl.tcp://clustermonitor@10.0.0.5:4053/system/cluster", "system/cluster")]
    [InlineData("CoordinatedShutdown(akka://clustermonitor)", "CoordinatedShutdown")]
    [InlineData("plain", "plain")]
    public void Shortens_the_log_source(string source, string expected) => Assert.Equal(expected, LogFormatter.ShortenSource(source));

    [Fact]
    public void Logs_repeated_journal_errors_only_once()
    {
        using var written = new StringWriter { NewLine = "\n" };
        using var log = CreateLog(written, "info");
        foreach (var text in new[] { "no server", "no server", "no table", "no server" })
        {
            LogError("system/akka.persistence.journal.sql", text);
        }

        LogError("user/nodes", "a");
        LogError("user/nodes", "a");

        Assert.Equal(
            ["no server", "no table", "a", "a"],
            written.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => l.Split("  ")[^1].Split(':')[0]));

        void LogError(string actor, string text) =>
            log.Write(new Error(new InvalidOperationException("why"), $"[akka://clustermonitor/{actor}#1]", typeof(EchoActor), text));
    }

    [Fact]
    public async Task Logs_the_stack_trace_of_a_failing_actor_once_at_the_default_level()
    {
        var lineWriter = new LineWriter();
        using var log = CreateLog(lineWriter, "info");
        var system = ActorSystemFactory.Start(LocalConfig, log);
        try
        {
            var actor = system.ActorOf(Props.Create(() => new FailingActor()));
            actor.Tell("first");
            actor.Tell("second");

            Assert.Contains("FailingActor.OnReceive", lineWriter.ReadLine(), StringComparison.Ordinal);
            Assert.EndsWith("InvalidOperationException: second", lineWriter.ReadLine(), StringComparison.Ordinal);
        }
        finally
        {
            await system.Terminate();
        }
    }

    private static ProgramLog CreateLog(TextWriter error, string level)
    {
        var settings = SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_LOG_LEVEL"] = level }, HoconObject.Empty);
        var context = new ProgramContext(
            "Seed",
            TextWriter.Null,
            error,
            new ManualTimeProvider(DateTimeOffset.UnixEpoch),
            new Random(1),
            new Dictionary<string, string>(),
            TerminalStatus.None);
        return ProgramLog.CreateForStandardError(context, settings);
    }

    private sealed class FailingActor : UntypedActor
    {
        protected override void OnReceive(object message) => throw new InvalidOperationException((string)message);
    }

    private sealed class EchoActor : ReceiveActor
    {
        public EchoActor() => ReceiveAny(message => Sender.Tell(message));
    }

    private sealed class LineWriter : StringWriter
    {
        private readonly BlockingCollection<string> _lines = [];

        public override void WriteLine(string? value) => _lines.Add(value ?? "");

        public string ReadLine() =>
            _lines.TryTake(out var line, TimeSpan.FromSeconds(20)) ? line : throw new TimeoutException("Timed out waiting for a log line.");
    }
}
