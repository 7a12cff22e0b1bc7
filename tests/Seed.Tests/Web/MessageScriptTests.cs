namespace ClusterMonitor.Seed.Tests.Web;

public sealed class MessageScriptTests
{
    [Theory]
    [InlineData("run `btrfs scrub`, then `btrfs stats -z`", "run [btrfs scrub], then [btrfs stats -z]")]
    [InlineData("(run `forget '/a b'`).", "(run [forget '/a b']).")]
    [InlineData("table `db`.`users` is full", "table `db`.`users` is full")]
    [InlineData("an unmatched ` and <b>", "an unmatched ` and <b>")]
    public void Renders_commands_as_code(string message, string expected) => Assert.Equal(expected, EmbeddedModuleLoader.Evaluate($$"""
        import { renderMessage } from './js/lib/dom.js';
        globalThis.document = { createElement: () => ({ append(text) { this.text = `[${text}]`; } }) };
        export const result = renderMessage("{{message}}").map(part => part.text ?? part).join('');
        """));
}
