using System.Buffers.Binary;
using System.Net.Http.Headers;
using System.Net.Security;
using Google.Protobuf;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Calls <c>grpc.health.v1.Health/Check</c>. See doc/health-checking.md and doc/PROTOCOL-HTTP2.md in the gRPC sources.</summary>
internal sealed class GrpcProber(ProbeDialer dialer) : IProber
{
    private const string Step = "gRPC health check";
    private const string MediaType = "application/grpc";

    /// <summary>Each message starts with a compression flag and a 32-bit length.</summary>
    private const int PrefixBytes = 5;

    private const int MaxResponseBytes = 4096;

    // Both the request (service) and the response (status) have a single field with the number 1.
    private const int FieldNumber = 1;

    public async Task ProbeAsync(ProbeContext context)
    {
        var target = TcpProber.ParseTarget(context);
        await using var stream = await ConnectAsync(target, context).ConfigureAwait(false);
        context.BeginStep(Step);

        // HTTP/2 connections are always pooled, so each probe needs its own handler. The handler skips its handshake for an SslStream.
        var connectionCount = 0;
        using var client = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = (_, _) => connectionCount++ == 0 ? new(stream) : throw new IOException("server refused the request"),
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            ActivityHeadersPropagator = null,
        })
        {
            MaxResponseContentBufferSize = MaxResponseBytes,
            Timeout = Timeout.InfiniteTimeSpan,
        };
        var url = $"{(stream is SslStream ? "https" : "http")}://{target}/grpc.health.v1.Health/Check";
        using var request = new HttpRequestMessage(HttpMethod.Post, url)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(CreateRequest(context.Task.GrpcService)) { Headers = { ContentType = new(MediaType) } },
        };
        request.Headers.TryAddWithoutValidation("TE", "trailers");
        request.Headers.TryAddWithoutValidation("User-Agent", "ClusterMonitor/" + ProgramContext.Version);
        using var response = await SendAsync(client, request, target, context).ConfigureAwait(false);
        ValidateCall(response, context.Task.GrpcService);
        var status = ParseStatus(await response.Content.ReadAsByteArrayAsync(context.TimeoutToken).ConfigureAwait(false));
        if (status != 1)
        {
            throw CheckException.Failed(
                $"health status is {status switch { 0 => "UNKNOWN", 2 => "NOT_SERVING", 3 => "SERVICE_UNKNOWN", _ => $"{status}" }}");
        }
    }

    private static byte[] CreateRequest(string service)
    {
        var length = CodedOutputStream.ComputeTagSize(FieldNumber) + CodedOutputStream.ComputeStringSize(service);
        var message = new MemoryStream();
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], length);
        message.Write(prefix);
        using (var output = new CodedOutputStream(message))
        {
            output.WriteTag(FieldNumber, WireFormat.WireType.LengthDelimited);
            output.WriteString(service);
        }

        return message.ToArray();
    }

    private static void ValidateCall(HttpResponseMessage response, string service)
    {
        // A call that fails at once has its trailers in the headers.
        HttpHeaders trailers = response.Headers.Contains("grpc-status") ? response.Headers : response.TrailingHeaders;
        var error = GetTrailer("grpc-status") switch
        {
            "0" => null,
            "" => $"response is not gRPC: HTTP {HttpProber.FormatStatus(response)} without grpc-status",
            "5" => $"server does not know the service {CheckReasonFormatter.Quote(service)}",
            "12" => "server does not implement grpc.health.v1.Health",
            var code => $"{Step} failed with status {code}: {Uri.UnescapeDataString(GetTrailer("grpc-message"))}".TrimEnd(':', ' '),
        };
        if (error is not null)
        {
            throw CheckException.Failed(error);
        }

        string GetTrailer(string name) => trailers.NonValidated.TryGetValues(name, out var values) ? values.ToString() : "";
    }

    private static int ParseStatus(byte[] body)
    {
        if (body is not [0, _, _, _, _, ..] || BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(1)) != body.Length - PrefixBytes)
        {
            throw CheckException.Failed("response is not a single uncompressed gRPC message");
        }

        using var input = new CodedInputStream(body, PrefixBytes, body.Length - PrefixBytes);
        while (input.ReadTag() is not 0 and var tag)
        {
            if (tag == WireFormat.MakeTag(FieldNumber, WireFormat.WireType.Varint))
            {
                return input.ReadEnum();
            }

            input.SkipLastField();
        }

        return 0;
    }

    private async Task<HttpResponseMessage> SendAsync(HttpClient client, HttpRequestMessage request, HostPort target, ProbeContext context)
    {
        try
        {
            return await client.SendAsync(request, context.TimeoutToken).ConfigureAwait(false);
        }
        catch (HttpRequestException) when (context.Task.TlsMode == TlsMode.None)
        {
            if (await dialer.DetectTlsAsync(target, target.Host, context).ConfigureAwait(false))
            {
                throw CheckException.Failed($"port {target.Port} requires TLS; set tls = implicit");
            }

            // TLS detection begins its own step, so restore the step that the error message reports.
            context.BeginStep(Step);
            throw;
        }
    }

    private async Task<Stream> ConnectAsync(HostPort target, ProbeContext context)
    {
        var socket = await dialer.ConnectAsync(target.Host, target.Port, context).ConfigureAwait(false);
        var stream = new NetworkStream(socket, ownsSocket: true);
        return context.Task.TlsMode == TlsMode.None
            ? stream
            : await dialer.TlsClient.AuthenticateAsync(stream, target.Host, context).ConfigureAwait(false);
    }
}
