using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace ClusterMonitor.Seed.Web.SignIn;

/// <summary>A provider's request to end the sessions of a subject, or one of its sessions.</summary>
internal sealed record OidcLogoutToken(string Issuer, string? Subject, string? SessionId)
{
    private const string LogoutEvent = "http://schemas.openid.net/event/backchannel-logout";

    /// <summary>Limits the replay of a token without <c>exp</c>, which earlier versions of the specification allowed.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(10);

    /// <summary>See OpenID Connect Back-Channel Logout 1.0, section 2.6.</summary>
    /// <exception cref="SecurityTokenException">The token is invalid.</exception>
    public static async Task<OidcLogoutToken> ValidateAsync(
        string text, TokenValidationParameters clientParameters, OpenIdConnectConfiguration metadata, DateTimeOffset now)
    {
        var parameters = clientParameters.Clone();
        parameters.ValidIssuer = metadata.Issuer;
        parameters.IssuerSigningKeys = metadata.SigningKeys;
        parameters.RequireSignedTokens = true;
        parameters.RequireExpirationTime = false;
        var result = await new JsonWebTokenHandler().ValidateTokenAsync(text, parameters).ConfigureAwait(false);
        if (!result.IsValid)
        {
            throw new SecurityTokenException(result.Exception.Message);
        }

        var token = (JsonWebToken)result.SecurityToken;
        var logout = new OidcLogoutToken(token.Issuer, FindClaim("sub"), FindClaim("sid"));
        var hasEvent = token.TryGetPayloadValue<JsonElement>("events", out var events) && events.ValueKind == JsonValueKind.Object
            && events.TryGetProperty(LogoutEvent, out _);
        var error = !hasEvent || token.TryGetClaim("nonce", out _) ? "the token is not a logout token"
            : logout is { Subject: null, SessionId: null } ? "the token has neither sub nor sid"
            : now.UtcDateTime - token.IssuedAt > MaxAge ? "the token is too old; check the clocks of the seed and the provider"
            : null;
        return error is null ? logout : throw new SecurityTokenException(error);

        string? FindClaim(string name) => token.TryGetClaim(name, out var claim) && claim.Value.Length > 0 ? claim.Value : null;
    }
}
