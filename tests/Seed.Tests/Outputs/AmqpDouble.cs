using System.Buffers.Binary;
using System.Net.Sockets;

namespace ClusterMonitor.Seed.Tests.Outputs;

/// <summary>
/// Enough AMQP 0-9-1 for one publisher and consumer. Like RabbitMQ 4.3 (rabbit_amqqueue.erl), it closes the connection when a queue is
/// declared that is neither durable nor exclusive.
/// </summary>
internal sealed class AmqpDouble : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<string> _events = [];
    private readonly Task _serving;
    private bool _hasQueue;

    public AmqpDouble()
    {
        _listener.Start();
        _serving = ServeAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>The user has no permission to declare queues.</summary>
    public bool DeniesQueues { get; init; }

    /// <summary><c>declare</c>, <c>consume</c> and <c>publish ROUTING-KEY</c>, in order.</summary>
    public IReadOnlyList<string> Events => [.. _events];

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _listener.Dispose();
        _stop.Dispose();
    }

    private static byte[] Int16(int value) => [(byte)(value >> 8), (byte)value];

    private static byte[] Int32(int value) => [.. Int16(value >> 16), .. Int16(value)];

    private static byte[] ShortString(string text) => [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

    private static byte[] Method(int type, int method, params byte[] arguments) => [.. Int16(type), .. Int16(method), .. arguments];

    private static byte[] Close(int type, int method, int code, string text) =>
        Method(type, method, [.. Int16(code), .. ShortString(text), .. Int32(0)]);

    private async Task ServeAsync()
    {
        using var client = await _listener.AcceptTcpClientAsync(_stop.Token);
        var stream = client.GetStream();
        var published = new Dictionary<int, int>();
        await stream.ReadExactlyAsync(new byte[8], _stop.Token);
        await SendAsync(0, Method(10, 10, [0, 9, .. Int32(0), .. Int32(5), .. "PLAIN"u8, .. Int32(0)]));
        var header = new byte[7];
        while (true)
        {
            await stream.ReadExactlyAsync(header, _stop.Token);
            var channel = BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(1));
            var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(3)) + 1];
            await stream.ReadExactlyAsync(frame, _stop.Token);
            if (header[0] == 1 && Reply(frame, () => published[channel] = published.GetValueOrDefault(channel) + 1) is { } reply)
            {
                await SendAsync(reply[1] == 10 ? 0 : channel, reply);
            }
        }

        ValueTask SendAsync(int channel, byte[] method) =>
            stream.WriteAsync((byte[])[1, .. Int16(channel), .. Int32(method.Length), .. method, 0xce], _stop.Token);
    }

    private byte[]? Reply(byte[] frame, Func<int> nextDeliveryTag)
    {
        switch ((int)frame[1], (int)frame[3])
        {
            case (10, 11): // connection.start-ok
                return Method(10, 30, [.. Int16(2047), .. Int32(131_072), .. Int16(60)]);
            case (10, 40): // connection.open
                return Method(10, 41, 0);
            case (20, 10): // channel.open
                return Method(20, 11, Int32(0));
            case (50, 10): // queue.declare; its flags follow the name
                return DeclareQueue(frame[7 + frame[6]]);
            case (60, 20): // basic.consume
                _events.Enqueue("consume");
                return Method(60, 21, ShortString("consumer"));
            case (60, 40): // basic.publish; the routing key follows the exchange
                _events.Enqueue("publish " + Encoding.UTF8.GetString(frame, 8 + frame[6], frame[7 + frame[6]]));
                return Method(60, 80, [.. Int32(0), .. Int32(nextDeliveryTag()), 0]);
            case var (type, method):
                return method % 10 == 0 ? Method(type, method + 1) : null;
        }
    }

    private byte[] DeclareQueue(int flags)
    {
        const int Passive = 1, DurableOrExclusive = 2 | 4;
        if ((flags & Passive) != 0 && !_hasQueue)
        {
            return Close(20, 40, 404, "NOT_FOUND");
        }

        if (DeniesQueues)
        {
            return Close(20, 40, 403, "ACCESS_REFUSED");
        }

        if ((flags & (Passive | DurableOrExclusive)) == 0)
        {
            return Close(10, 50, 541, "INTERNAL_ERROR - Feature `transient_nonexcl_queues` is deprecated.");
        }

        _hasQueue = true;
        _events.Enqueue("declare");
        return Method(50, 11, [.. ShortString("clustermonitor.ask"), .. Int32(0), .. Int32(0)]);
    }
}
