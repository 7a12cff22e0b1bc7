using ClusterMonitor.Seed.Configuration.Store;

namespace ClusterMonitor.Simulation.Programs;

internal sealed class EmptyConfigSource : IConfigSource
{
    public ConfigSnapshot Current => ConfigSnapshot.Empty;
}
