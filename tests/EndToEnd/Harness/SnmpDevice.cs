using System.Net;
using System.Net.Sockets;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>Runs snmpd on a loopback port, with an additional writable port named <c>uplink</c>.</summary>
internal sealed class SnmpDevice : IAsyncDisposable
{
    public const string Description = "Test switch";
    public const string UplinkStatus = ".1.3.6.1.2.1.2.2.1.8.9001";
    public const string UnnamedPortStatus = ".1.3.6.1.2.1.2.2.1.8.9002";
    public const string UplinkInOctets = ".1.3.6.1.2.1.2.2.1.10.9001";
    public const string UplinkInErrors = ".1.3.6.1.2.1.2.2.1.14.9001";

    private const string Config = $"""
        rwcommunity public 127.0.0.1
        createUser monitor SHA-256 secret-1 AES secret-2
        rouser monitor priv
        sysDescr {Description}
        override .1.3.6.1.2.1.2.2.1.2.9001 octet_str uplink
        override -rw {UplinkStatus} integer 1
        override {UplinkInOctets} counter 4000000000
        override {UplinkInErrors} counter 7
        override -rw {UnnamedPortStatus} integer 2
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly RunningProgram _snmpd;

    private SnmpDevice()
    {
        using (var socket = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0)))
        {
            Address = socket.Client.LocalEndPoint!.ToString()!;
        }

        var config = Path.Combine(_folder.Path, "device.conf");
        File.WriteAllText(config, Config);
        _snmpd = RunningProgram.Start(
            FactRequiresAttribute.FindExecutable("snmpd")!,
            _folder.Path,
            ["-f", "-Lo", "-C", "-c", config, "-m", "", "-I", "-smux", $"--persistentDir={_folder.Path}", $"udp:{Address}"]);
    }

    public string Address { get; }

    public static async Task<SnmpDevice> StartAsync()
    {
        var device = new SnmpDevice();
        await device._snmpd.WaitForOutputAsync("NET-SNMP version");
        return device;
    }

    /// <summary>Runs a Net-SNMP client such as <c>snmpwalk</c> and returns the values without their names and types.</summary>
    public async Task<string> QueryAsync(string program, params string[] args) => (await Wait.ForSuccessAsync(
        () => RunningProgram.RunAsync(program, _folder.Path, ["-v2c", "-c", "public", "-m", "", "-Oqv", Address, .. args]))).Trim();

    public Task StopAsync() => _snmpd.KillAsync();

    public async ValueTask DisposeAsync()
    {
        await _snmpd.DisposeAsync();
        _folder.Dispose();
    }
}
