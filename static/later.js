
// The rest of the program: what the first screen does not need (xtask/src/page/split.rs). It is fetched as soon as the page is
// there; whoever needs some of it sooner waits for it.
const LATER = new URL("lab-web_later.wasm", import.meta.url);

export async function rest() {
    const response = await fetch(LATER);
    // Streaming requires this media type, which some static hosts do not send.
    const streams = response.headers.get("content-type") === "application/wasm";
    const program = await (streams ? WebAssembly.compileStreaming(response) : WebAssembly.compile(await response.arrayBuffer()));
    await WebAssembly.instantiate(program, { first: wasm });
    wasm.later_is_here.value = 1;
}

// `number`: of the function that is called, as in target/wasm-bindgen/later.txt.
function bring_later(number) {
    performance.mark("waits", { detail: number });
    try {
        bring_now();
    } catch (error) {
        failed(error);
    }
}

// The page cannot go on. What is kept of it may be what is wrong.
export function failed(error) {
    const says = document.createElement("div");
    says.className = "say";
    says.role = "alert";
    says.textContent = "A part of the page did not arrive. Check that its server runs, then reload with Shift held down.";
    document.body.append(says);
    throw error;
}

function bring_now() {
    const request = new XMLHttpRequest();
    request.open("GET", LATER, false);
    // A request that is waited for gives text only: one character a byte.
    request.overrideMimeType("text/plain; charset=x-user-defined");
    request.send();
    const text = request.responseText;
    const bytes = new Uint8Array(text.length);
    for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
    new WebAssembly.Instance(new WebAssembly.Module(bytes), { first: wasm });
    wasm.later_is_here.value = 1;
}
