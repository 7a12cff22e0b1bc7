using System.Globalization;
using System.Net;
using System.Net.Sockets;
using ClusterMonitor.Tests;

namespace Hocon.Tests.Links;

/// <summary>A transport that can't start ends the start of its actor system, which Akka.NET would wait for without a limit.</summary>
public sealed class FailedStartTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TestCertificates _certificates = new();
    private readonly DataFolder _data;

    public FailedStartTests()
    {
        _data = new DataFolder(_folder.Path);
        _certificates.Install(_data.SeedCertificate, "seed", PeerRoles.Seed);
    }

    [Fact]
    public async Task A_port_in_use_is_named()
    {
        using var holder = new TcpListener(IPAddress.Loopback, 0);
        holder.Start();
        var port = ((IPEndPoint)holder.LocalEndpoint).Port;
        Assert.Equal(
            $"port {port} of 127.0.0.1 is in use: give --port another, or stop what listens there",
            await RefusalAsync(AkkaConfig.ForSeed(Settings(port), _data)));
    }

    [Fact]
    public async Task A_damaged_certificate_is_named()
    {
        await File.WriteAllTextAsync(_data.SeedCertificate.Certificate, "cut off");
        Assert.Contains(_data.SeedCertificate.Certificate, await RefusalAsync(AkkaConfig.ForSeed(Settings(0), _data)));
    }

    // 192.0.2.0/24 is for documentation (RFC 5737). Binding it sends nothing.
    [Fact]
    public async Task An_address_that_the_machine_has_lost_is_named() => Assert.StartsWith(
        "can't use this machine's address 192.0.2.77: ",
        await RefusalAsync(AkkaConfig.ForAgent(Settings(0), _data.SeedCertificate, "192.0.2.77")));

    public void Dispose()
    {
        _certificates.Dispose();
        _folder.Dispose();
    }

    private static MonitorSettings Settings(int port) => SettingsLoader.Load(
        new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = port.ToString(CultureInfo.InvariantCulture) }, HoconObject.Empty);

    private static async Task<string> RefusalAsync(Config config)
    {
        var starting = DedicatedThread.Run(() => MonitorSystem.Start(config, null));
        return (await Assert.ThrowsAsync<UserError>(() => starting.WaitAsync(TimeSpan.FromMinutes(1)))).Message;
    }
}
