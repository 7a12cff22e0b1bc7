using System.Buffers;
using System.Security.Cryptography;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Exchanges messages with a device over one UDP socket until <see cref="SnmpTarget.Timeout"/> has elapsed.</summary>
internal sealed class SnmpSession : IDisposable
{
    /// <summary>Fits the largest expected response, in which every value is a 255-byte string.</summary>
    public const int MaxMessageBytes = 16 * 1024;

    private const int MaxAttempts = 3;

    // Engine discovery and time synchronization take one report each.
    private const int MaxReports = 3;

    // Limits the CPU time that a device can consume by flooding the socket.
    private const int MaxDiscardedMessages = 32;

    private readonly SnmpTarget _target;
    private readonly ISnmpSecurityModel _security;
    private readonly TimeProvider _timeProvider;
    private readonly CancellationToken _cancellationToken;
    private readonly IPEndPoint _endpoint;
    private readonly long _startTimestamp;
    private readonly byte[] _buffer = ArrayPool<byte>.Shared.Rent(MaxMessageBytes);
    private Socket? _socket;
    private bool _hasResponded;
    private int _failedAttempts;
    private string? _decodingError;

    public SnmpSession(
        SnmpTarget target, IPAddress address, ISnmpSecurityModel security, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        _target = target;
        _security = security;
        _timeProvider = timeProvider;
        _cancellationToken = cancellationToken;
        _endpoint = new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, target.Port);
        _startTimestamp = timeProvider.GetTimestamp();
    }

    public SnmpTarget Target => _target;

    /// <summary>Sends a request. Returns null after a timeout, so that the caller can retry with a smaller request.</summary>
    /// <exception cref="SnmpException">The request failed, or there are no retries left.</exception>
    public async ValueTask<SnmpPdu?> TrySendAsync(SnmpRequest request)
    {
        var remaining = _target.Timeout - _timeProvider.GetElapsedTime(_startTimestamp);
        if (remaining <= TimeSpan.Zero || _failedAttempts == MaxAttempts)
        {
            throw CreateTimeoutException();
        }

        var attemptTimeout = _target.Timeout / (MaxAttempts + 1);
        using var timeoutSource = new CancellationTokenSource(attemptTimeout < remaining ? attemptTimeout : remaining, _timeProvider);
        using var registration = _cancellationToken.UnsafeRegister(static s => ((CancellationTokenSource)s!).Cancel(), timeoutSource);
        try
        {
            var response = await ExchangeAsync(request, timeoutSource.Token).ConfigureAwait(false);
            _hasResponded = true;
            _failedAttempts = 0;
            _decodingError = null;
            return response;
        }
        catch (OperationCanceledException)
        {
            _cancellationToken.ThrowIfCancellationRequested();
            _failedAttempts++;
            return null;
        }
        catch (SocketException e)
        {
            // Windows reports an ICMP "port unreachable" message as a reset.
            throw new SnmpException(
                SnmpFailure.Unreachable,
                e.SocketErrorCode is SocketError.ConnectionRefused or SocketError.ConnectionReset
                    ? $"{_target} refused the request; check that the port is correct and SNMP is enabled on the device"
                    : $"cannot reach {_target}: {e.Message}");
        }
    }

    public void Dispose()
    {
        _socket?.Dispose();
        ArrayPool<byte>.Shared.Return(_buffer);
    }

    private async ValueTask<SnmpPdu> ExchangeAsync(SnmpRequest request, CancellationToken cancellationToken)
    {
        if (_socket is null)
        {
            // A connected socket receives ICMP errors and discards datagrams from other addresses.
            _socket = new Socket(_endpoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            _socket.Connect(_endpoint);
        }

        for (var reports = 0; reports <= MaxReports; reports++)
        {
            var requestId = RandomNumberGenerator.GetInt32(1, int.MaxValue);
            await _socket.SendAsync(_security.Encode(request, requestId), cancellationToken).ConfigureAwait(false);
            if (await ReceiveAsync(_socket, requestId, cancellationToken).ConfigureAwait(false) is { Type: SnmpPduType.Response } response)
            {
                return response;
            }
        }

        throw new SnmpException(
            SnmpFailure.InvalidResponse, $"{_target} rejected the discovered SNMPv3 engine ID or time; restart SNMP on the device");
    }

    private async ValueTask<SnmpPdu> ReceiveAsync(Socket socket, int requestId, CancellationToken cancellationToken)
    {
        for (var discarded = 0; discarded < MaxDiscardedMessages; discarded++)
        {
            var length = await socket.ReceiveAsync(_buffer, cancellationToken).ConfigureAwait(false);
            try
            {
                if (_security.Decode(_buffer.AsSpan(0, length), requestId) is { } pdu)
                {
                    return pdu;
                }
            }
            catch (InvalidDataException e)
            {
                // Keep waiting, so that a stray datagram does not fail the request.
                _decodingError = e.Message;
            }
        }

        throw CreateInvalidResponseException(_decodingError ?? "the request ID does not match");
    }

    public SnmpException CreateInvalidResponseException(string reason) =>
        new(SnmpFailure.InvalidResponse, $"invalid SNMP response from {_target}: {reason}");

    private SnmpException CreateTimeoutException()
    {
        var exception = _decodingError is not null ? CreateInvalidResponseException(_decodingError) : new SnmpException(
            SnmpFailure.Timeout,
            !_hasResponded ? $"no response from {_target}; check {_security.TimeoutHint}"
            : _failedAttempts == MaxAttempts ? $"{_target} stopped responding during the poll"
            : $"polling {_target} took too long; increase the timeout");

        _failedAttempts = 0;

        // Some devices ignore requests with an outdated engine ID instead of sending a report.
        _security.Reset();
        return exception;
    }
}
