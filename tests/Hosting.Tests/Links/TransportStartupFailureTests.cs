using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace ClusterMonitor.Hosting.Tests.Links;

/// <summary>A transport failure must abort actor system startup, because Akka.NET would otherwise wait indefinitely.</summary>
[LinuxOnly]
public sealed class TransportStartupFailureTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TestCertificates _certificates = new();
    private readonly DataFolder _data;

    public TransportStartupFailureTests()
    {
        _data = new DataFolder(_folder.Path);
        _certificates.Install(_data.SeedCertificate, "seed", PeerRoles.Seed);
    }

    [Fact]
    public async Task Reports_a_port_that_is_in_use()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        Assert.Equal(
            $"port {port} on 127.0.0.1 is already in use; specify a different --port or stop the other process",
            await GetStartupErrorAsync(AkkaConfig.ForSeed(LoadSettings(port), _data)));
    }

    [Fact]
    public async Task Reports_the_path_of_a_corrupt_certificate()
    {
        await File.WriteAllTextAsync(_data.SeedCertificate.Certificate, "cut off");
        Assert.Contains(_data.SeedCertificate.Certificate, await GetStartupErrorAsync(AkkaConfig.ForSeed(LoadSettings(0), _data)));
    }

    // 192.0.2.0/24 is reserved for documentation (RFC 5737). Binding to it sends no traffic.
    [Fact]
    public async Task Reports_an_address_that_is_not_assigned_to_the_host() => Assert.StartsWith(
        "cannot bind to local address 192.0.2.77: ",
        await GetStartupErrorAsync(AkkaConfig.ForAgent(LoadSettings(0), _data.SeedCertificate, "192.0.2.77")));

    public void Dispose()
    {
        _certificates.Dispose();
        _folder.Dispose();
    }

    private static MonitorSettings LoadSettings(int port) => SettingsLoader.Load(
        new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = port.ToString(CultureInfo.InvariantCulture) }, HoconObject.Empty);

    private static async Task<string> GetStartupErrorAsync(Config config)
    {
        var startTask = DedicatedThread.Run(() => ActorSystemFactory.Start(config, null));
        return (await Assert.ThrowsAsync<UserError>(() => startTask.WaitAsync(TimeSpan.FromMinutes(1)))).Message;
    }
}
