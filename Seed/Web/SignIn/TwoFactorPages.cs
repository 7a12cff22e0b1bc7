using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using Microsoft.AspNetCore.Http;
using QRCoder;
using static ClusterMonitor.Seed.Web.SignIn.SignInPages;

namespace ClusterMonitor.Seed.Web.SignIn;

/// <summary>Renders the pages for entering a code and for setting up two-factor authentication.</summary>
internal static class TwoFactorPages
{
    private const int PixelsPerModule = 4;

    /// <summary>Does not request a numeric keyboard, because recovery codes contain letters.</summary>
    public static string CreateCodeField(string attributes) => $"""
        <label class="field">Code or recovery code <input type="text" name="code" autocomplete="one-time-code" autocapitalize="none"
          spellcheck="false" required {attributes}></label>
        """;

    public static MessagePage CreateCodePage(string fieldsHtml, string error) => new(
        "Two-factor authentication",
        "Enter the 6-digit code from your authenticator app.",
        CreateForm("Verify", error, fieldsHtml, CreateCodeField("autofocus")) + """
            <p class="quiet">Lost your device and your recovery codes? Ask an admin, or run
            <code>clustermonitor user reset-2fa NAME</code> on the seed host.</p>
            """);

    /// <param name="action">The relative URL that receives the form.</param>
    /// <param name="key">The key of the previous attempt. If it is not valid, a new key is generated.</param>
    public static MessagePage CreateEnrollmentPage(
        HttpRequest request, string action, string userName, string key, string fieldsHtml, string error)
    {
        if (!SecondFactor.IsValidKey(key))
        {
            key = SecondFactor.GenerateKey();
        }

        // Include the host, because some apps replace an existing account that has the same label.
        var uri = SecondFactor.CreateUri(key, $"{userName}@{request.Host.Host}");
        var image = Convert.ToBase64String(PngByteQRCodeHelper.GetQRCode(uri, QRCodeGenerator.ECCLevel.M, PixelsPerModule));
        return new MessagePage(
            "Set up two-factor authentication",
            "Scan the QR code with an authenticator app, then enter the code that the app shows.",
            $"""
            <form class="stack" method="post" action="{action}">{(error.Length == 0 ? "" : CreateAlert(error))}
            <img class="qr-code" src="data:image/png;base64,{image}" alt="QR code of the setup key">
            <p>Or enter this setup key: <a href="{Encode(uri)}"><code>{SecondFactor.FormatInGroups(key, ' ')}</code></a></p>
            {CreateHiddenField("key", key)}{fieldsHtml}
            <label class="field">6-digit code
              <input type="text" name="code" inputmode="numeric" autocomplete="one-time-code" required></label>
            <button class="btn primary">Turn on</button></form>
            """);
    }

    public static MessagePage CreateRecoveryCodesPage(ImmutableArray<string> codes, string returnUrl) => new(
        "Save your recovery codes",
        "Two-factor authentication is on. If you lose your device, you can sign in once with each of these codes. "
            + "They will not be shown again.",
        $"""
        <pre class="output">{string.Join('\n', codes)}</pre>
        <p><a class="btn primary" href="./{Encode(returnUrl)}">Continue</a></p>
        """);

    /// <summary>Returns the message and status code for a code that was not accepted.</summary>
    public static BadHttpRequestException CreateError(CodeVerification verification) => verification.Result switch
    {
        CodeResult.Throttled => new(
            $"Too many incorrect codes. Use a recovery code, or try again in {FormatDelay(verification.RetryAfter)}.",
            StatusCodes.Status429TooManyRequests),
        CodeResult.AlreadyUsed => new("This code or a later one has already been used. Enter a new code.", StatusCodes.Status403Forbidden),
        CodeResult.Expired => new("The sign-in has expired. Sign in or open your link again.", StatusCodes.Status403Forbidden),
        _ => new(
            "The code is incorrect. Enter the current code, and check the clocks of your device and the seed.",
            StatusCodes.Status403Forbidden),
    };

    public static AuditEvent ToDenial(AuditEvent auditEvent, CodeVerification verification) => auditEvent with
    {
        Outcome = AuditOutcome.Denied,
        Error = verification.Result switch
        {
            CodeResult.Throttled => "too many incorrect codes",
            CodeResult.AlreadyUsed => "code already used",
            CodeResult.Expired => "sign-in expired",
            _ => "incorrect code",
        },
    };

    private static string FormatDelay(TimeSpan delay) => Durations.Format((long)Math.Ceiling(delay.TotalMinutes) * 60_000);
}
