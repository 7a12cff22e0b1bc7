using ClusterMonitor.NodeAgent.Actions;
using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Tests.Helper;

/// <summary>Searches real journals and files through the helper socket.</summary>
public abstract class LogSearchTestBase : IDisposable
{
    protected const string Web = "_SYSTEMD_UNIT=web.service";
    protected const string Kernel = "_TRANSPORT=kernel";

    protected LogSearchTestBase()
    {
        Host = new FakeHelperHost(Root.Path);
        Runner = new LogSearchRunner(new HelperClient(Root.Path, TimeProvider.System), TimeProvider.System);
    }

    protected DateTimeOffset Now { get; } = TimeProvider.System.GetUtcNow();
    protected TemporaryFolder Root { get; } = new();
    private protected FakeHelperHost Host { get; }
    private protected LogSearchRunner Runner { get; }

    public void Dispose()
    {
        Host.Rights = ActionPermissions.None;
        Host.Dispose();
        Root.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Encodes a frame of Docker's multiplexed stream. The payload must be ASCII and shorter than 128 bytes.</summary>
    protected static string Frame(int stream, string payload) => $"{(char)stream}\0\0\0\0\0\0{(char)payload.Length}{payload}";

    protected static string Container(string name, string state) => $$"""{"Id": "{{name}}", "Names": ["/{{name}}"], "State": "{{state}}"}""";

    private protected FakeContainerEngine StartEngine(Func<string> list, Func<string> log, bool hasTty = false) => new(
        url => url.Contains("/logs?") ? log()
            : url.Contains("containers/json") ? $"[{list()}]"
            : $$"""{"Config": {"Tty": {{(hasTty ? "true" : "false")}} } }""",
        Root.File("run/docker.sock"),
        "Api-Version: 1.43\r\n");

    protected async Task<LogResults> FollowAsync() => (await Runner.SearchAsync(new LogSearch { Limit = 10, Follow = true })).Clone();

    protected async Task PollUntilAsync(LogResults all, Func<bool> condition)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!condition())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, timeout.Token);
            var poll = new LogPoll { Cursor = all.Cursor };
            var batch = await Runner.PollAsync(poll);
            all.MergeFrom(batch);
            all.Cursor = batch.Cursor;
            Assert.Equal(batch, await Runner.PollAsync(poll));
        }
    }

    protected DateTimeOffset Ago(int minutes) => Now.AddMinutes(-minutes);

    protected Task<LogResults> SearchAsync(string text, params string[] sources) => Runner.SearchAsync(new LogSearch
    {
        Text = text,
        Sources = { sources },
        FromMs = Ago(60).ToUnixTimeMilliseconds(),
        ToMs = Now.ToUnixTimeMilliseconds(),
        Limit = 200,
    });

    protected void Append(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Root.File(path))!);
        File.AppendAllText(Root.File(path), text);
    }

    protected void Allow(params string[] logs)
    {
        File.WriteAllText(Root.File("agent.conf"), $"monitor.agent.actions.log = [{string.Join(',', logs.Select(log => $"\"{log}\""))}]");
        var environment = new Dictionary<string, string> { ["MONITOR_CONFIG"] = Root.File("agent.conf") };
        Host.Rights = ActionPermissions.FromSettings(SettingsLoader.Load(environment, Hocon.HoconObject.Empty));
    }
}
