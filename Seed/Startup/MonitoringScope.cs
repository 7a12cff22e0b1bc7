using ClusterMonitor.Seed.Outputs;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterMonitor.Seed.Startup;

/// <summary>
/// The service scope of one set of monitoring actors. A standalone seed has a single scope. With a shared database, a scope is created each
/// time the cluster singleton starts.
/// </summary>
internal sealed class MonitoringScope : IDisposable
{
    /// <summary>The node registry precedes the membership actor, which sends it the known nodes immediately after recovery.</summary>
    private static readonly string[] CoreActorStartOrder =
        [SeedPaths.Fleet, SeedPaths.Notifications, SeedPaths.Alerts, SeedPaths.Nodes, SeedPaths.Membership, SeedPaths.Checks];

    private readonly IServiceScope _scope;

    public MonitoringScope(IServiceProvider services, MonitoringContext context)
    {
        _scope = services.CreateScope();
        _scope.ServiceProvider.GetRequiredService<ContextHolder>().Context = context;
    }

    public IActorRef Fleet => field ??= GetActor(SeedPaths.Fleet);

    public IActorRef Alerts => field ??= GetActor(SeedPaths.Alerts);

    public IActorRef Nodes => field ??= GetActor(SeedPaths.Nodes);

    public IActorRef Membership => field ??= GetActor(SeedPaths.Membership);

    public IActorRef Checks => field ??= GetActor(SeedPaths.Checks);

    public IActorRef RequestRouter => field ??= GetActor(SeedPaths.Router);

    public JournalHealth JournalHealth => field ??= _scope.ServiceProvider.GetRequiredService<JournalHealth>();

    public OutputsService Outputs => field ??= _scope.ServiceProvider.GetRequiredService<OutputsService>();

    /// <summary>Makes the context that is passed to the constructor available to the services of the scope.</summary>
    public static IServiceCollection AddContext(IServiceCollection services) => services
        .AddScoped(_ => new ContextHolder())
        .AddScoped(provider => provider.GetRequiredService<ContextHolder>().Context
            ?? throw new InvalidOperationException($"Monitoring services can only be resolved from a {nameof(MonitoringScope)}."));

    /// <summary>Starts the actors that ingest samples, track availability, evaluate alerts and checks, and send notifications.</summary>
    public void StartCoreActors()
    {
        foreach (var name in CoreActorStartOrder)
        {
            GetActor(name);
        }
    }

    /// <summary>Starts the core actors, the report generator, the request router and the outputs. Does not block.</summary>
    public void Start()
    {
        StartCoreActors();
        GetActor(SeedPaths.Reports);
        GetActor(SeedPaths.Router);
        Outputs.Start();
    }

    public void Dispose() => _scope.Dispose();

    private IActorRef GetActor(string name) => _scope.ServiceProvider.GetActor(name);

    private sealed class ContextHolder
    {
        public MonitoringContext? Context { get; set; }
    }
}
