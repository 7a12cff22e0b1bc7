using System.Net.Http.Headers;
using System.Net.Mime;

namespace ClusterMonitor.Seed.Web.SignIn;

/// <summary>
/// Authenticates token requests and includes the endpoint URL in userinfo errors. The provider's metadata does not say which method a
/// client is registered with, so the other method is tried if the first is rejected.
/// </summary>
internal sealed class OidcBackchannelHandler(HttpMessageHandler inner, string clientId, string clientSecret) : DelegatingHandler(inner)
{
    public const string BasicMethod = "client_secret_basic";
    public const string PostMethod = "client_secret_post";

    private volatile string? _acceptedMethod;

    /// <summary>Gets or sets the method to try first until the provider has accepted one.</summary>
    public string InitialMethod { get; set; } = BasicMethod;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // Only token requests use POST.
        if (request.Method == HttpMethod.Post)
        {
            return await SendTokenRequestAsync(request, cancellationToken).ConfigureAwait(false);
        }

        var isUserInfoRequest = request.Headers.Authorization?.Scheme == "Bearer";
        var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (isUserInfoRequest && !response.IsSuccessStatusCode)
        {
            var statusCode = (int)response.StatusCode;
            response.Dispose();
            throw new HttpRequestException($"the userinfo endpoint {request.RequestUri} returned status {statusCode}");
        }

        return response;
    }

    // See RFC 6749, section 5.2.
    private static async Task<bool> IsClientRejectedAsync(HttpResponseMessage response, CancellationToken cancellationToken) =>
        response.StatusCode == HttpStatusCode.Unauthorized || (response.StatusCode == HttpStatusCode.BadRequest
            && (await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false))
                .Contains("\"invalid_client\"", StringComparison.Ordinal));

    private async Task<HttpResponseMessage> SendTokenRequestAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var form = await request.Content!.ReadAsStringAsync(cancellationToken).ConfigureAwait(false);

        // Basic credentials are also form-encoded (RFC 6749, section 2.3.1).
        var secret = Uri.EscapeDataString(clientSecret);
        var credentials = Convert.ToBase64String(Encoding.ASCII.GetBytes($"{Uri.EscapeDataString(clientId)}:{secret}"));
        string[] methods = (_acceptedMethod ?? InitialMethod) == BasicMethod ? [BasicMethod, PostMethod] : [PostMethod, BasicMethod];
        foreach (var method in methods)
        {
            request.Headers.Authorization = method == BasicMethod ? new AuthenticationHeaderValue("Basic", credentials) : null;
            request.Content = new StringContent(
                method == BasicMethod ? form : $"{form}&client_secret={secret}",
                new MediaTypeHeaderValue(MediaTypeNames.Application.FormUrlEncoded));
            var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            if (!await IsClientRejectedAsync(response, cancellationToken).ConfigureAwait(false))
            {
                if (response.IsSuccessStatusCode)
                {
                    _acceptedMethod = method;
                }

                return response;
            }

            response.Dispose();
        }

        throw new HttpRequestException(
            $"the provider rejected the client {clientId} with both {BasicMethod} and {PostMethod}; check \"client\" and \"secret\"");
    }
}
