using ClusterMonitor.NodeAgent.Collectors.Applications;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

internal sealed class DelegateReader(Func<ApplicationReading, CancellationToken, Task> read) : IApplicationReader
{
    public static ApplicationType CreateType(string name, Func<ApplicationTarget, ApplicationReading, CancellationToken, Task> read) =>
        new(name, AddressFormats.HostPort, (target, _) => new DelegateReader((reading, token) => read(target, reading, token)))
        {
            DefaultPort = 6379,
        };

    public Task ReadAsync(ApplicationReading reading, CancellationToken cancellationToken) => read(reading, cancellationToken);

    public void Dispose()
    {
    }
}
