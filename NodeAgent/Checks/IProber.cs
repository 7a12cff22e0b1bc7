namespace ClusterMonitor.NodeAgent.Checks;

internal interface IProber
{
    /// <summary>
    /// Runs a check once. Returns when the service is as expected, and throws when it is not; the findings are in the result either
    /// way.
    /// </summary>
    /// <exception cref="CheckException">The service is bad, or can't be checked from here.</exception>
    Task LookAsync(ProbeContext look);
}
