namespace ClusterMonitor.NodeAgent.Checks;

internal interface IProber
{
    /// <summary>Runs a check once and throws if it fails. Measurements are recorded in the context's result in either case.</summary>
    /// <exception cref="CheckException">The check failed or cannot run on this node.</exception>
    Task ProbeAsync(ProbeContext context);
}
