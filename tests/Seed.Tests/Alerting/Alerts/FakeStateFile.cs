using ClusterMonitor.Seed.Alerting.Alerts.Unwritten;
using ClusterMonitor.Seed.Storage.Journal;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

internal sealed class FakeStateFile : IUnwrittenStateFile
{
    private volatile byte[] _value = [];

    public bool IsFailing { get; set; }

    public byte[] Read() => _value;

    public void Write(byte[] value)
    {
        if (IsFailing)
        {
            throw new IOException("read-only file system");
        }

        _value = value;
    }

    /// <summary>Opens the file as a new process does.</summary>
    public UnwrittenAlertStore OpenStore() => new(this, NullLogger<UnwrittenAlertStore>.Instance);
}
