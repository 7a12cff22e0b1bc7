using System.IO.Compression;
using System.Net.Http.Headers;
using System.Net.WebSockets;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.StatusPage;
using Scope = ClusterMonitor.Seed.ControlPlane.Auth.Scope;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Base class that provides a web server on an ephemeral port, a temporary data directory and an HTTP client.</summary>
public abstract class WebTestKit : AkkaTestKit, IAsyncLifetime
{
    private readonly TimeProvider _time;
    private StatusPageService? _statusPage;

    protected WebTestKit(TimeProvider? time = null)
    {
        _time = time ?? TimeProvider.System;
        Users = TestAccounts.Open(Folder, _time);
        AuditStore = new AuditStore(ControlDatabase.CreateSqlite(Folder.ConfigDatabaseFile));
        AuditLog = new AuditLog(AuditStore, _time, new TestLogger<AuditLog>(Warnings.Enqueue));
    }

    protected HttpClient Http { get; } = new(new HttpClientHandler
    {
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.All,
    });

    private protected DataFolder Folder { get; } = new(Directory.CreateTempSubdirectory("web-").FullName);
    private protected AccountStore Users { get; }
    private protected AuditStore AuditStore { get; }
    private protected AuditLog AuditLog { get; }
    private protected IActorRef? Pipeline { get; private set; }
    private protected IncidentStore? Incidents { get; private set; }
    private protected WebServer? Server { get; private set; }
    private protected ConcurrentQueue<string> Warnings { get; } = [];
    private protected ConcurrentQueue<string> StatusPageWarnings { get; } = [];

    public virtual Task InitializeAsync() => Task.CompletedTask;

    public virtual async Task DisposeAsync()
    {
        await (Server?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_statusPage?.DisposeAsync() ?? ValueTask.CompletedTask);
        await AuditLog.DisposeAsync();
        Http.Dispose();
        TemporaryFolder.Delete(Folder.Path);
    }

    /// <param name="statusPageSettings">The status page settings, or null to disable the status page.</param>
    private protected async Task StartAsync(IActorRef router, StatusPageSettings? statusPageSettings = null, Uri? address = null)
    {
        var store = OpenConfigStore();
        store.Update("test", _ => statusPageSettings is null ? [] : [ToChange(statusPageSettings)]);
        var defaults = SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty);
        var shared = new SharedSettingsSource(LocalSettings.Load(defaults, Folder, "seed", _time), store);
        Incidents = new IncidentStore(store, 0);
        router = Pipeline = StartPipeline(router, new IncidentRequestHandler(shared, Incidents, new ClockMonitor(_time)));
        _statusPage = new StatusPageService(
            shared, Incidents, router, TestProblems.Create(), Folder, _time, new TestLogger<StatusPageService>(StatusPageWarnings.Enqueue));
        await (_statusPage?.StartAsync(CancellationToken.None) ?? Task.CompletedTask);
        var settings = new WebSettings(IPAddress.Loopback, 0, null, []) { PublicUrl = address };
        Server = await WebServer.StartAsync(
            settings, router, Users, AuditLog, _time, _statusPage, new TestLogger<WebServer>(Warnings.Enqueue));
    }

    /// <summary>Starts the real pipeline. It sends all requests except audit queries and incident requests to the given actor.</summary>
    private IActorRef StartPipeline(IActorRef router, IncidentRequestHandler incidents)
    {
        var dependencies = new RequestPipelineDependencies(
            router,
            _ => async (request, caller) => request switch
            {
                AuditQuery query => AuditStore.Query(query, includeAdminOnly: false),
                ListIncidents or OpenIncident or UpdateIncident => incidents.Handle(request, caller),
                _ => await router.Ask<IMessage>(request, TimeSpan.FromSeconds(30)),
            },
            _ => null, _ => null, AuditLog, _time);
        return Sys.ActorOf(Props.Create(() => new RequestPipeline(dependencies)));
    }

    private ConfigStore OpenConfigStore() => new(ControlDatabase.CreateSqlite(Folder.ConfigDatabaseFile), new ClockMonitor(_time));

    private static ConfigChange ToChange(StatusPageSettings page)
    {
        var groups = page.Groups.ToDictionary(g => g.Name, g => g.Components.ToDictionary(c => c.Name, c => new Dictionary<string, object>
        {
            [c.Selector.Check.Length > 0 ? "check" : c.Selector.Node.Length > 0 ? "node" : "nodes"] =
                c.Selector.Check + c.Selector.Node + c.Selector.Nodes,
            ["min-up"] = Math.Max(1, c.Selector.MinUp),
        }));
        return new ConfigChange(SharedKinds.StatusPages, page.Name, JsonSerializer.Serialize(new { title = page.Title, groups }));
    }

    protected Uri GetUrl(string path) => new(Server!.Address, path);

    protected Uri GetLiveUrl() => new UriBuilder(GetUrl("/live")) { Scheme = "ws" }.Uri;

    protected static async Task<JsonElement> RequestFrameAsync(ClientWebSocket socket, string request)
    {
        await socket.SendAsync(Encoding.UTF8.GetBytes(request), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        using var message = new MemoryStream();
        var buffer = new byte[4096];
        ValueWebSocketReceiveResult result;
        do
        {
            result = await socket.ReceiveAsync(buffer.AsMemory(), CancellationToken.None);
            message.Write(buffer, 0, result.Count);
        }
        while (!result.EndOfMessage);
        message.Position = 0;
        await using var decompressed = new GZipStream(message, CompressionMode.Decompress);
        return await JsonSerializer.DeserializeAsync<JsonElement>(decompressed);
    }

    /// <summary>Adds a user who can sign in once with the secret <c>link</c>.</summary>
    private protected static void Invite(AccountStore accounts)
    {
        var user = User.Create("ann", new AccessRights(Role.Viewer));
        var invitation = new UserInvitation(Secrets.Hash("link"), DateTimeOffset.UtcNow.AddDays(1), user.Name, user.Id);
        accounts.Update("test", _ => [user.ToChange(), invitation.ToChange()]);
    }

    protected string CreateToken(bool isOperator) =>
        Users.CreateToken("ann", new AccessRights(isOperator ? Role.Operator : Role.Viewer), _time.GetUtcNow().AddDays(1), "test");

    private protected void SignIn(Role role, Scope? scope = null, string? purpose = null) =>
        Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Users.CreateToken(role, scope, purpose));

    protected void SignIn(bool isOperator = false) =>
        Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", CreateToken(isOperator));

    private protected static FleetFrame CreateFleetFrame(params FleetNode[] nodes) =>
        new() { SeedIncarnation = 1, Version = 1, Full = true, Nodes = { nodes } };

    /// <summary>Creates a component history in which every node and check has been in its current state for one minute.</summary>
    private protected static ComponentHistories CreateComponentHistory(
        ComponentsQuery query, DateTimeOffset now, IEnumerable<FleetNode> nodes, params CheckInfo[] checks)
    {
        var nowMs = now.ToUnixTimeMilliseconds();
        return ComponentUptimeCalculator.Calculate(
            query,
            [.. nodes.Select(n => CreateTimeline(n.NodeId, n.Status) with { Identity = n.Identity })],
            [.. checks.Select(c => CreateTimeline(c.Name, c.Status))],
            [],
            nowMs);

        StateTimeline CreateTimeline(string name, NodeStatus status) =>
            new(name, name, [new StateInterval(status.State, nowMs - 60_000, nowMs, "")]);
    }

    /// <summary>Creates a node whose name, address and status reason must not appear on the status page.</summary>
    private protected static FleetNode CreateNode(string name, string role, AvailabilityState state) => new()
    {
        NodeId = name,
        Identity = new NodeIdentity { Name = name, Address = "10.9.8.7:1", Labels = { ["role"] = role } },
        Status = new NodeStatus { State = state, Reason = "the secret switch" },
    };
}
