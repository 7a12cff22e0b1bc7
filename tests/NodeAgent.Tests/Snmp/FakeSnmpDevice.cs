using System.Net;
using System.Net.Sockets;
using ClusterMonitor.NodeAgent.Snmp;

namespace ClusterMonitor.NodeAgent.Tests.Snmp;

/// <summary>An SNMP v1 and v2c agent on a loopback port. OIDs without a leading dot are relative to mib-2 (1.3.6.1.2.1).</summary>
internal sealed class FakeSnmpDevice : IAsyncDisposable
{
    public const string Community = "secret-community";

    private static readonly Comparer<SnmpVariable> OidComparer = Comparer<SnmpVariable>.Create((x, y) => x.Oid.CompareTo(y.Oid));

    private readonly UdpClient _socket = new(new IPEndPoint(IPAddress.Loopback, 0));
    private readonly CancellationTokenSource _stop = new();
    private readonly List<SnmpVariable> _variables = [];
    private readonly Task _loop;

    public FakeSnmpDevice()
    {
        SetUptime(100_000);
        _loop = Task.Run(ServeAsync);
    }

    public SnmpTarget Target => new("127.0.0.1", ((IPEndPoint)_socket.Client.LocalEndPoint!).Port) { Community = Community };

    /// <summary>
    /// Gets or sets a callback that receives the request and response and returns the response to send, or null to drop it.
    /// </summary>
    public Func<SnmpPdu, SnmpPdu, SnmpPdu?> Intercept { get; set; } = (_, response) => response;

    /// <summary>Gets or sets a function that returns the datagrams to send for an encoded response.</summary>
    public Func<byte[], IEnumerable<byte[]>> Transmit { get; set; } = bytes => [bytes];

    public int RequestCount { get; private set; }

    public static SnmpOid Mib2(string oid) => SnmpOid.Parse($"1.3.6.1.2.1.{oid}");

    public void Set(string oid, SnmpValue value)
    {
        var variable = new SnmpVariable(oid.StartsWith('.') ? SnmpOid.Parse(oid[1..]) : Mib2(oid), value);
        var position = _variables.BinarySearch(variable, OidComparer);
        if (position >= 0)
        {
            _variables[position] = variable;
        }
        else
        {
            _variables.Insert(~position, variable);
        }
    }

    public void Set(string oid, long value, SnmpType type = SnmpType.Integer) => Set(oid, new SnmpValue(type, (ulong)value));

    public void Set(string oid, string text) => Set(oid, new SnmpValue(SnmpType.OctetString, Bytes: Encoding.UTF8.GetBytes(text)));

    public void SetUptime(long ticks) => Set("1.3.0", ticks, SnmpType.TimeTicks);

    public void SetPort(int index, string name, long inOctets = 0, bool isUp = true, long bitsPerSecond = 1_000_000_000)
    {
        Set($"2.2.1.2.{index}", name);
        Set($"2.2.1.5.{index}", bitsPerSecond, SnmpType.Gauge32);
        Set($"2.2.1.8.{index}", isUp ? 1 : 2);
        Set($"2.2.1.10.{index}", inOctets, SnmpType.Counter32);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _loop);
        _socket.Dispose();
        _stop.Dispose();
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            var datagram = await _socket.ReceiveAsync(_stop.Token);
            RequestCount++;
            foreach (var bytes in Handle(datagram.Buffer))
            {
                await _socket.SendAsync(bytes, datagram.RemoteEndPoint, _stop.Token);
            }
        }
    }

    private IEnumerable<byte[]> Handle(byte[] message)
    {
        var fields = new BerReader(message).ReadSequence();
        var version = (SnmpVersion)fields.ReadInt32();
        fields.ReadOctetString();
        var request = SnmpPdu.Read(ref fields);
        var variables = request.Variables.ConvertAll(v => request.Type == SnmpPduType.Get ? Get(v) : GetNext(v));

        // In GETBULK, max-repetitions takes the place of the error index.
        while (variables.Count < request.ErrorIndex * request.Variables.Count)
        {
            variables.Add(GetNext(variables[^request.Variables.Count]));
        }

        var response = new SnmpPdu(SnmpPduType.Response, request.RequestId, SnmpErrorStatus.NoError, 0, variables);
        if (version == SnmpVersion.V1 && variables.FindIndex(v => v.Value.Type >= SnmpType.NoSuchObject) is >= 0 and var missing)
        {
            response = response with { Error = SnmpErrorStatus.NoSuchName, ErrorIndex = missing + 1 };
        }

        return Intercept(request, response) is { } result ? Transmit(SnmpResponseEncoder.Encode(result, version)) : [];
    }

    private SnmpVariable Get(SnmpVariable variable) => _variables.BinarySearch(variable, OidComparer) is >= 0 and var position
        ? _variables[position]
        : variable with { Value = new SnmpValue(SnmpType.NoSuchObject, Bytes: []) };

    private SnmpVariable GetNext(SnmpVariable variable)
    {
        var position = _variables.BinarySearch(variable, OidComparer);
        position = position >= 0 ? position + 1 : ~position;
        return position < _variables.Count ? _variables[position] : variable with { Value = new(SnmpType.EndOfMibView, Bytes: []) };
    }
}
