using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Snmp;

namespace ClusterMonitor.NodeAgent.Tests.Snmp;

/// <summary>Runs snmpd or snmpsimd on a loopback port, and snmpwalk as the reference client.</summary>
internal sealed class NetSnmp : IDisposable
{
    private static readonly TimeSpan ProcessTimeout = TimeSpan.FromSeconds(60);

    private readonly TemporaryFolder _folder = new();
    private Process? _server;

    public NetSnmp()
    {
        using var socket = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        Target = new SnmpTarget("127.0.0.1", ((IPEndPoint)socket.Client.LocalEndPoint!).Port) { Community = "public" };
    }

    public SnmpTarget Target { get; }

    /// <summary>Formats a variable like <c>snmpwalk -Onqetx</c>, without quotes.</summary>
    public static string Format(SnmpVariable variable) => $".{variable.Oid} " + variable.Value switch
    {
        { Bytes: { } bytes } => string.Concat(bytes.Select(b => $"{b:X2} ")),
        { Type: SnmpType.ObjectIdentifier, Oid: var oid } => $".{oid}",
        { Number: { } number } => number.ToString(CultureInfo.InvariantCulture),
        var value => value.Bits.ToString(CultureInfo.InvariantCulture),
    };

    /// <summary>Starts snmpd, or restarts it on the same port.</summary>
    public Task StartSnmpdAsync(params string[] config)
    {
        File.WriteAllLines(_folder.File("test.conf"), config);
        return StartAsync("NET-SNMP version", "snmpd", "-f", "-Le", "-C", "-c", _folder.File("test.conf"), "-I", "-smux", $"udp:{Target}");
    }

    /// <summary>Serves a recording under the community "public".</summary>
    public Task StartSimulatorAsync(string recording)
    {
        File.WriteAllText(_folder.File("public.snmprec"), recording + "\n");

        // snmpsimd refuses to run as root, and writes its index after it has dropped privileges.
        File.SetUnixFileMode(_folder.Path, File.GetUnixFileMode(_folder.Path) | UnixFileMode.OtherRead | UnixFileMode.OtherWrite
            | UnixFileMode.OtherExecute);
        string[] user = Environment.IsPrivilegedProcess ? ["--process-user=nobody", "--process-group=nogroup"] : [];
        return StartAsync(
            "Listening at",
            "snmpsimd",
            [$"--data-dir={_folder.Path}", $"--cache-dir={_folder.File("cache")}", $"--agent-udpv4-endpoint={Target}", .. user]);
    }

    public async Task AssertWalkMatchesSnmpwalkAsync(SnmpTarget target, params string[] roots)
    {
        var clock = new ManualTimeProvider(DateTimeOffset.UnixEpoch);
        using var session = new SnmpSession(target, IPAddress.Loopback, ISnmpSecurityModel.Create(target, clock), clock, default);
        var warnings = new List<string>();
        var table = await new SnmpClient(session, new SnmpRequestSize()).WalkAsync([.. roots.Select(SnmpOid.Parse)], warnings);
        Assert.Empty(warnings);
        foreach (var root in roots)
        {
            using var process = Start("snmpwalk", ["-Onqetx", "--hexOutputLength=0", "-t", "5", .. GetOptions(target), $"{target}", root]);
            var output = await process.StandardOutput.ReadToEndAsync().WaitAsync(ProcessTimeout);
            var expected = output.Replace("\"", "", StringComparison.Ordinal).Split('\n')
                .Where(line => line.StartsWith('.') && !line.Contains("No more variables", StringComparison.Ordinal))
                .ToList();
            Assert.True(expected.Count > 0, await process.StandardError.ReadToEndAsync());
            Assert.Equal(expected, table.GetColumn(SnmpOid.Parse(root)).Select(Format));
        }
    }

    public static string GetProtocolName(SnmpAuthProtocol protocol) => protocol switch
    {
        SnmpAuthProtocol.Md5 => "MD5",
        SnmpAuthProtocol.Sha1 => "SHA",
        _ => $"SHA-{protocol.ToString()[3..]}",
    };

    public void Stop()
    {
        _server?.Kill();
        _server?.WaitForExit();
        _server?.Dispose();
        _server = null;
    }

    public void Dispose()
    {
        Stop();
        _folder.Dispose();
    }

    private static string[] GetOptions(SnmpTarget target)
    {
        string[] auth = ["-a", GetProtocolName(target.AuthProtocol), "-A", target.AuthPassword];
        return target switch
        {
            { Version: SnmpVersion.V1 } => ["-v1", "-c", target.Community],
            { Version: SnmpVersion.V2c } => ["-v2c", "-c", target.Community],
            { AuthPassword: "" } => ["-v3", "-u", target.User, "-l", "noAuthNoPriv"],
            { PrivacyPassword: "" } => ["-v3", "-u", target.User, "-l", "authNoPriv", .. auth],
            _ => ["-v3", "-u", target.User, "-l", "authPriv", .. auth, "-x", "AES", "-X", target.PrivacyPassword],
        };
    }

    private async Task StartAsync(string readyText, string program, params string[] arguments)
    {
        Stop();
        _server = Start(program, arguments);
        var log = new StringBuilder();
        while (await _server.StandardError.ReadLineAsync().WaitAsync(ProcessTimeout) is { } line)
        {
            log.AppendLine(line);
            if (line.Contains(readyText, StringComparison.Ordinal))
            {
                // The server blocks if its log fills the pipe.
                _ = _server.StandardError.ReadToEndAsync();
                return;
            }
        }

        Assert.Fail($"{program} exited:\n{log}");
    }

    private Process Start(string program, string[] arguments) => Process.Start(
        new ProcessStartInfo(FactRequiresAttribute.FindExecutable(program)!, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["MIBS"] = "", ["SNMP_PERSISTENT_DIR"] = _folder.File("state"), ["SNMPCONFPATH"] = _folder.Path },
        })!;
}
