using System.Data.Common;
using static ClusterMonitor.Messages.ApplicationState;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

/// <summary>Shared database reader scenarios. The server must have the user "monitor" with the password "secret".</summary>
public abstract class DatabaseReaderTestBase(string type) : IDisposable
{
    private protected const string Login = "user = monitor, password = secret";

    private readonly List<DbConnection> _clients = [];

    private protected TemporaryFolder Folder { get; } = new();

    private protected int Port { get; } = ServerProcess.GetFreePort();

    private protected ServerProcess Server { get; set; } = null!;

    private protected string UtilizationMetric => $"{type}.connections.utilization";

    public void Dispose()
    {
        CloseClients();
        Server?.Dispose();
        Folder.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static void WaitUntil(Func<bool> condition) => Assert.True(SpinWait.SpinUntil(condition, TimeSpan.FromSeconds(60)));

    private protected abstract void StartServer();

    private protected abstract DbConnection CreateClient();

    private protected ApplicationHarness CreateAgent(string settings = Login) => new($"db {{ {type} = \"127.0.0.1:{Port}\", {settings} }}");

    private protected DbConnection OpenClient()
    {
        var client = CreateClient();
        _clients.Add(client);
        client.Open();
        return client;
    }

    private protected void ExhaustConnections() => Assert.ThrowsAny<DbException>(() =>
    {
        for (var i = 0; i < 100; i++)
        {
            OpenClient();
        }
    });

    private protected void CloseClients()
    {
        foreach (var client in _clients)
        {
            client.Dispose();
        }

        _clients.Clear();
    }

    private protected async Task VerifyFullServerAsync()
    {
        using var connected = CreateAgent();
        await connected.TickAsync(2);
        ExhaustConnections();
        using var late = CreateAgent();
        await Task.WhenAll(connected.TickAsync(5), late.TickAsync(2));
        Assert.All([connected, late], agent => Assert.Equal(
            (ApplicationOk, 1, 1), (agent.Info.State, agent.GetValue("application.up"), agent.GetValue(UtilizationMetric))));
        Assert.Equal("", connected.Info.Message);
        Assert.Contains("max_connections", late.Info.Message, StringComparison.Ordinal);
        Assert.Empty(late.Collector.Errors);
        CloseClients();
    }

    private protected async Task VerifyLoginAndTlsAsync()
    {
        var address = $"{type} = \"127.0.0.1:{Port}\"";
        var trust = $"tls-ca = \"{Folder.File("cert.pem")}\"";
        using var agent = new ApplicationHarness($$"""
            wrong-password { {{address}}, user = monitor, password = incorrect }
            no-password { {{address}}, user = monitor }
            trusted { {{address}}, {{Login}}, {{trust}}, timeout = 30s }
            untrusted { {{address}}, {{Login}}, tls = on, timeout = 30s }
            wrong-name { {{type}} = "localhost:{{Port}}", {{Login}}, {{trust}}, timeout = 30s }
            """);
        await agent.TickAsync(2);
        var messages = agent.Lines.ToDictionary(line => line.Name, line => $"{line.State}: {line.Application.Message}");
        Assert.StartsWith("login refused: ", messages["wrong-password"], StringComparison.Ordinal);
        Assert.StartsWith("login refused: ", messages["no-password"], StringComparison.Ordinal);
        Assert.Equal("ok: ", messages["trusted"]);
        Assert.Contains("is not trusted; set tls-ca", messages["untrusted"], StringComparison.Ordinal);
        Assert.Contains("is not valid for localhost", messages["wrong-name"], StringComparison.Ordinal);
    }

    /// <param name="getPid">Returns the process that serves the agent's connection.</param>
    private protected async Task VerifyHangAndRestartAsync(Func<string> getPid, string counter)
    {
        using var agent = CreateAgent($"{Login}, timeout = 2s");
        await agent.TickAsync(7);
        var schema = agent.Schema;
        var pid = getPid();
        ServerProcess.Run("kill", "-STOP", pid);
        await agent.TickAsync(5);
        Assert.Equal((ApplicationTimedOut, 0), (agent.Info.State, agent.GetValue("application.up")));
        ServerProcess.Run("kill", "-CONT", pid);
        await agent.TickAsync(5);
        Assert.Equal((ApplicationOk, pid), (agent.Info.State, getPid()));

        StopServer();
        StartServer();
        await agent.TickAsync(5);
        Assert.Equal(ApplicationOk, agent.Info.State);

        StopServer();
        await agent.TickAsync(5);
        Assert.Equal((ApplicationUnreachable, 0), (agent.Info.State, agent.GetValue("application.up")));
        StartServer();
        await agent.TickAsync(5);
        Assert.Equal((ApplicationOk, double.NaN), (agent.Info.State, agent.GetValue($"{counter}.rate")));
        Assert.Same(schema, agent.Schema);
    }

    private protected async Task VerifyOtherProtocolAsync()
    {
        await using var server = new ScriptedServer(connection => connection.SendAsync("HTTP/1.1 400 Bad Request\r\n\r\n"));
        using var agent = new ApplicationHarness($"db.{type} = \"127.0.0.1:{server.Port}\"");
        await agent.TickAsync(2);
        Assert.Equal(0, agent.GetValue("application.up"));
        Assert.NotEmpty(agent.Info.Message);
    }

    private protected abstract void RequestShutdown();

    private void StopServer()
    {
        RequestShutdown();
        WaitUntil(() => !Directory.Exists($"/proc/{Server.Pid}"));
        Server.Dispose();
    }
}
