using System.Net.Http.Headers;
using ClusterMonitor.Seed.Reports;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.Public;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Pages on a port and a data folder of their own, and a browser.</summary>
public abstract class WebTestKit : TestKit, IAsyncLifetime
{
    private readonly TimeProvider _time;
    private PublicPage? _page;

    protected WebTestKit(TimeProvider? time = null)
    {
        _time = time ?? TimeProvider.System;
        Folder.Create(Folder.Seed);
        Guests = new WebUserStore(Folder, _time);
    }

    protected HttpClient Http { get; } = new(new HttpClientHandler
    {
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.All,
    });

    private protected DataFolder Folder { get; } = new(Directory.CreateTempSubdirectory("web-").FullName);
    private protected WebUserStore Guests { get; }
    private protected WebServer? Server { get; private set; }
    private protected ConcurrentQueue<string> Warnings { get; } = [];
    private protected ConcurrentQueue<string> WarningsOfPublicPage { get; } = [];

    public virtual Task InitializeAsync() => Task.CompletedTask;

    public virtual async Task DisposeAsync()
    {
        await (Server?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_page?.DisposeAsync() ?? ValueTask.CompletedTask);
        Http.Dispose();
        Directory.Delete(Folder.Path, recursive: true);
    }

    /// <param name="everybody">What the public page shows; null: there is none.</param>
    private protected async Task StartAsync(IActorRef door, PublicSettings? everybody = null, Uri? address = null)
    {
        _page = everybody is null ? null : new PublicPage(everybody, door, Folder, _time, WarningsOfPublicPage.Enqueue);
        var settings = new WebSettings(IPAddress.Loopback, 0, null, []) { Address = address };
        Server = await WebServer.StartAsync(settings, door, Guests, _time, _page, Warnings.Enqueue);
    }

    protected Uri At(string path) => new(Server!.Address, path);

    /// <summary>Makes somebody known who may sign in once, by the secret <c>link</c>.</summary>
    private protected static void Invite(WebUserStore guests) =>
        guests.Add(new WebUser("ann", false, WebUsers.Hash("link"), "", DateTimeOffset.UtcNow.AddDays(1)));

    protected string Token(bool isOperator)
    {
        var secret = WebUsers.NewSecret();
        Guests.Add(new WebUser("ann", isOperator, "", WebUsers.Hash(secret), _time.GetUtcNow().AddDays(1)));
        return secret;
    }

    protected void SignIn(bool isOperator = false) =>
        Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Token(isOperator));

    private protected static FleetFrame Frame(params FleetNode[] nodes) =>
        new() { SeedIncarnation = 1, Version = 1, Full = true, Nodes = { nodes } };

    /// <summary>The past of services whose nodes and checks have been in their states since a minute before.</summary>
    private protected static ServicesPast Past(
        ServicesQuery query, DateTimeOffset now, IEnumerable<FleetNode> nodes, params ServiceInfo[] checks)
    {
        var nowMs = now.ToUnixTimeMilliseconds();
        return ServiceUptime.Read(
            query,
            [.. nodes.Select(n => LifeOf(n.NodeId, n.Standing) with { Identity = n.Identity })],
            [.. checks.Select(c => LifeOf(c.Name, c.Standing))],
            nowMs);

        StateTimeline LifeOf(string name, NodeStanding standing) =>
            new(name, name, [new StateInterval(standing.State, nowMs - 60_000, nowMs, "")]);
    }

    /// <summary>A node of which the public page may tell neither name nor address nor reason.</summary>
    private protected static FleetNode Machine(string name, string role, AvailabilityState state) => new()
    {
        NodeId = name,
        Identity = new NodeIdentity { Name = name, Address = "10.9.8.7:1", Labels = { ["role"] = role } },
        Standing = new NodeStanding { State = state, Reason = "the secret switch" },
    };
}
