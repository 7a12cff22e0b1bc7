using System.Buffers;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Reads from a connection until the expected text arrives.</summary>
internal static class ExpectedTextReader
{
    private const int MaxBytes = 64 * 1024;

    /// <param name="read">Returns 0 when the connection is closed.</param>
    /// <exception cref="CheckException">The server closed the connection, or sent only other text.</exception>
    public static async Task ReadAsync(
        Func<Memory<byte>, CancellationToken, ValueTask<int>> read, TextExchange exchange, ProbeContext context)
    {
        var isBinary = !exchange.ExpectBytes.IsEmpty;
        var pattern = isBinary ? exchange.ExpectBytes.ToByteArray() : Encoding.UTF8.GetBytes(exchange.Expect);
        var expected = isBinary ? string.Concat(pattern.Select(value => $@"\x{value:x2}")) : exchange.Expect;
        context.BeginStep($"waiting for {CheckReasonFormatter.Quote(expected)}");
        var buffer = ArrayPool<byte>.Shared.Rent(MaxBytes);
        var searchStart = 0;
        var length = 0;
        try
        {
            while (buffer.AsSpan(searchStart..length).IndexOf(pattern) < 0)
            {
                if (length == MaxBytes)
                {
                    throw CreateError($"in the first {MaxBytes / 1024} KiB");
                }

                searchStart = Math.Max(0, length - pattern.Length + 1);
                var bytesRead = await read(buffer.AsMemory(length..MaxBytes), context.TimeoutToken).ConfigureAwait(false);
                length += bytesRead > 0 ? bytesRead : throw CreateError("before the connection was closed");
            }
        }
        catch (OperationCanceledException) when (length > 0)
        {
            throw CreateError("before the timeout");
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        CheckException CreateError(string limit) => CheckException.Failed(
            $"{CheckReasonFormatter.Quote(expected)} not received {limit}"
                + (length == 0 ? "" : $"; received {CheckReasonFormatter.Quote(Encoding.UTF8.GetString(buffer, 0, length).Trim())}"));
    }
}
