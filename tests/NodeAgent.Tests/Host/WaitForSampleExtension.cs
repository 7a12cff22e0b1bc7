using ClusterMonitor.NodeAgent.Sampling;
using Hocon;

namespace ClusterMonitor.NodeAgent.Tests.Host;

/// <summary>An Akka extension that blocks actor system startup until a sample has been collected or a timeout elapses.</summary>
public sealed class WaitForSampleExtension : ExtensionIdProvider<WaitForSampleExtension>, IExtension
{
    private static readonly TimeSpan SampleTimeout = TimeSpan.FromSeconds(10);

    // This field is static because Akka creates the extension by type name.
    private static AgentState? _agent;

    /// <summary>Whether a sample was collected before the most recent actor system finished starting.</summary>
    public static bool WasSampled { get; private set; }

    /// <summary>Returns a configuration that delays actor system startup until <paramref name="agent"/> has collected a sample.</summary>
    internal static HoconObject CreateConfig(AgentState agent)
    {
        _agent = agent;
        WasSampled = false;
        return HoconReader.Read($"akka.extensions = [\"{typeof(WaitForSampleExtension).AssemblyQualifiedName}\"]", "test");
    }

    /// <inheritdoc/>
    public override WaitForSampleExtension CreateExtension(ExtendedActorSystem system)
    {
        WasSampled = SpinWait.SpinUntil(() => _agent!.SampleCount > 0, SampleTimeout);
        return this;
    }
}
