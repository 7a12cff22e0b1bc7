namespace ClusterMonitor.Seed.Tests.Certificates;

/// <summary>Base class that starts a dedicated seed on a real socket for each test.</summary>
public abstract class TrustTestBase : IAsyncLifetime
{
    private protected static TimeSpan Timeout => TimeSpan.FromSeconds(60);

    private protected TlsTestSeed Seed { get; private set; } = null!;

    public async Task InitializeAsync() => Seed = await TlsTestSeed.StartAsync();

    public async Task DisposeAsync() => await Seed.DisposeAsync();
}
